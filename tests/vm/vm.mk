# SPDX-License-Identifier: GPL-2.0-or-later
# What runs inside the test machines. Not part of `make`: it needs the test kernels' files. `make vm-programs`

VM_PROGRAMS := $(addprefix $(B)/tests/vm/,kfunc/attach policy/attempt policy/swap policy/corpus policy/bypass policy/revoke spine/hand spine/regions spine/routed hostile/siege)

OBJS += $(B)/tests/vm/kfunc/attach.o
$(eval $(call skeletons,$(B)/tests/vm/kfunc/attach.o,tests/vm/kfunc/count))
$(B)/tests/vm/kfunc/attach: $(B)/tests/vm/kfunc/attach.o
$(B)/tests/vm/kfunc/attach: PKGS := libbpf

OBJS += $(B)/tests/vm/policy/attempt.o
$(B)/tests/vm/policy/attempt: $(B)/tests/vm/policy/attempt.o
$(B)/tests/vm/policy/attempt: PKGS := libbpf

OBJS += $(B)/tests/vm/policy/swap.o
$(B)/tests/vm/policy/swap: $(B)/tests/vm/policy/swap.o $(B)/lib/libkeel.a
$(B)/tests/vm/policy/swap: PKGS := libbpf jansson libevent libsystemd

OBJS += $(patsubst %,$(B)/tests/vm/policy/%.o,corpus bypass revoke text)
$(B)/tests/vm/policy/corpus: $(B)/tests/vm/policy/corpus.o $(B)/tests/vm/policy/text.o
$(B)/tests/vm/policy/corpus: PKGS := libbpf
$(B)/tests/vm/policy/bypass: $(B)/tests/vm/policy/bypass.o $(B)/tests/vm/policy/text.o
$(B)/tests/vm/policy/bypass: PKGS := libbpf
$(B)/tests/vm/policy/revoke: $(B)/tests/vm/policy/revoke.o $(B)/lib/libkeel.a
$(B)/tests/vm/policy/revoke: PKGS := libbpf jansson libevent libsystemd

OBJS += $(B)/tests/vm/spine/hand.o
$(eval $(call skeletons,$(B)/tests/vm/spine/hand.o,bpf/ext/spine_entry tests/vm/spine/extension tests/vm/spine/caller tests/vm/spine/judge tests/vm/spine/speaker))
$(B)/tests/vm/spine/hand: $(B)/tests/vm/spine/hand.o $(B)/lib/libkeel.a
$(B)/tests/vm/spine/hand: PKGS := libbpf libnl-genl-3.0

OBJS += $(B)/tests/vm/spine/regions.o
$(B)/tests/vm/spine/regions: $(B)/tests/vm/spine/regions.o $(B)/lib/libspine.a | build/bpf/tests/vm/spine/probe.bpf.o

OBJS += $(B)/tests/vm/spine/routed.o $(call objs,daemons/spined/router.c)
$(B)/tests/vm/spine/routed: $(B)/tests/vm/spine/routed.o $(call objs,daemons/spined/router.c $(SPINED_ROUTE)) $(B)/lib/libkeel.a
$(B)/tests/vm/spine/routed: PKGS := libbpf libnl-genl-3.0 libevent libsystemd

# Objects for spined to refuse; one of them twice.
VM_OBJECTS := $(patsubst %,build/bpf/tests/vm/spined/%.bpf.o,bad borrower client greedy hoard lender noping ordinary patched pinned sections shrink snoop stray where) $(patsubst %,build/bpf/tests/vm/policy/%.bpf.o,classifier liar strange)

build/bpf/tests/vm/spined/pinned.bpf.o: tests/vm/spined/greedy.bpf.c build/bpf/vmlinux.h
	$(say) BPF $@
	@mkdir -p $(@D)
	$(Q)$(CCACHE) $(BPF_CLANG) $(BPFFLAGS) -DPINNED -c -o $@ $<

OBJS += $(B)/tests/vm/hostile/siege.o
$(eval $(call skeletons,$(B)/tests/vm/hostile/siege.o,tests/vm/hostile/attack tests/vm/hostile/fair))
$(B)/tests/vm/hostile/siege: $(B)/tests/vm/hostile/siege.o $(B)/lib/libkeel.a
$(B)/tests/vm/hostile/siege: PKGS := libbpf libnl-genl-3.0

$(VM_PROGRAMS):
	$(say) LD $@
	$(link)

vm-programs: $(VM_PROGRAMS) $(VM_OBJECTS) build/bpf/bpf/ext/router.bpf.o build/bpf/tests/vm/spine/speaker.bpf.o

# All that main.test needs besides the modules.
vm-main-programs: $(addprefix $(B)/,bin/nat64ctl bin/spined bin/spinectl bin/policyd bin/policyctl lib/libspine.so.0) \
	$(B)/tests/vm/policy/attempt $(patsubst %,build/bpf/bpf/ext/%.bpf.o,counter echo) \
	$(patsubst %,build/bpf/tests/vm/spined/%.bpf.o,bad client greedy hoard pinned snoop) \
	$(patsubst %,build/bpf/tests/vm/xdp/%.bpf.o,lists lru-290)

.PHONY: vm-programs vm-main-programs
