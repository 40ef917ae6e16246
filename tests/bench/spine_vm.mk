# SPDX-License-Identifier: GPL-2.0-or-later
# Extensions in a machine whose clock counts instructions. Needs the test kernels: not part of `make bench`'s default programs.
OBJS += $(B)/tests/bench/spine/inject.o
$(eval $(call skeletons,$(B)/tests/bench/spine/inject.o,bpf/ext/spine_entry tests/bench/spine/deal tests/bench/spine/xdp_fib))
$(B)/tests/bench/spine/inject: $(B)/tests/bench/spine/inject.o
$(B)/tests/bench/spine/inject: PKGS := libbpf
$(B)/tests/bench/spine/inject:
	$(say) LD $@
	$(link)

OBJS += $(B)/tests/bench/spine/slots.o
$(eval $(call skeletons,$(B)/tests/bench/spine/slots.o,bpf/ext/spine_entry tests/bench/spine/slot))
$(B)/tests/bench/spine/slots: $(B)/tests/bench/spine/slots.o | build/bpf/tests/bench/spine/unbounded.bpf.o
$(B)/tests/bench/spine/slots: PKGS := libxdp libbpf
$(B)/tests/bench/spine/slots:
	$(say) LD $@
	$(link)

OBJS += $(B)/tests/bench/spine/load.o
$(eval $(call skeletons,$(B)/tests/bench/spine/load.o,bpf/ext/spine_entry tests/bench/spine/replay))
$(B)/tests/bench/spine/load: $(B)/tests/bench/spine/load.o
$(B)/tests/bench/spine/load: PKGS := libbpf
$(B)/tests/bench/spine/load:
	$(say) LD $@
	$(link)

OBJS += $(B)/tests/bench/spine/trip.o
$(B)/tests/bench/spine/trip: $(B)/tests/bench/spine/trip.o $(B)/lib/libspine.a
	$(say) LD $@
	$(link)

BENCHES += bench-spine
bench-spine:
	$(Q)tests/bench/spine/run
	$(Q)tests/bench/spine/targets

.PHONY: bench-spine
