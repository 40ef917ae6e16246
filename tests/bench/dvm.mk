# SPDX-License-Identifier: GPL-2.0-or-later
# Starts, checks and limits against stock Java and its SecurityManager. Needs what tools/setup jdk installs.
BENCHES += bench-dvm
bench-dvm: $(B)/bin/dvmctl $(B)/bin/dvm-run $(B)/bin/jvm-broker $(B)/bin/benchtable
	$(Q)mkdir -p build/bench
	$(Q)tests/bench/dvm/run $(BENCH_STAGES)

.PHONY: bench-dvm
