# SPDX-License-Identifier: GPL-2.0-or-later
# The deterministic simulator: a launcher, and the library that it preloads. It is built once, without sanitizers.
SIMULATOR := build/default/simulator
SIMULATOR_SHARED := $(addprefix tests/simulator/,address.c pending.c schedule.c world.c)
SIMULATOR_LAUNCHER := $(addprefix tests/simulator/,init.c main.c network.c)
SIMULATOR_LIBRARY := $(filter-out $(SIMULATOR_LAUNCHER),$(sources))

# All that tools/lab simulate needs.
.PHONY: simulator
simulator:

ifeq ($(VARIANT)-$(shell uname -m),default-x86_64)
TEST_PROGRAMS += $(SIMULATOR)/simulator $(SIMULATOR)/simulator.so
simulator: $(SIMULATOR)/simulator $(SIMULATOR)/simulator.so $(B)/bin/porcupined $(B)/bin/porcupinectl \
	$(addprefix $(B)/fault/,bad_blocks.so liar.so slow_disk.so slow_log.so)
OBJS += $(call objs,$(sources))
$(call objs,$(sources)): private override CFLAGS += -fPIC -fvisibility=hidden -ftls-model=initial-exec
$(B)/tests/simulator/call.o: $(SIMULATOR)/call_names.h

$(SIMULATOR)/call_names.h: $(here)
	$(say) GEN $@
	@mkdir -p $(@D)
	$(Q)$(CC) -dM -E -include sys/syscall.h - </dev/null | sed -n 's/^#define __NR_\(\w*\) \([0-9]*\)$$/[\2] = "\1",/p' >$@

$(SIMULATOR)/simulator: $(call objs,$(SIMULATOR_LAUNCHER) $(SIMULATOR_SHARED)) $(here)
	$(say) LD $@
	@mkdir -p $(@D)
	$(link)

$(SIMULATOR)/simulator.so: $(call objs,$(SIMULATOR_LIBRARY)) $(here)
	$(say) LD $@
	$(link) -shared -Wl,-z,initfirst,-z,now,-Bsymbolic
endif
