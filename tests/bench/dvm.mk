# SPDX-License-Identifier: GPL-2.0-or-later
# Starts, checks and limits against stock Java and its SecurityManager. It installs the group jdk of tools/setup.
BENCHES += bench-dvm
bench-dvm: $(B)/bin/dvmctl $(B)/bin/dvm-run $(B)/bin/jvm-broker $(B)/bin/benchtable
	$(Q)tools/setup jdk
	$(Q)mkdir -p build/bench
	$(Q)tests/bench/dvm/run $(BENCH_STAGES)

.PHONY: bench-dvm
