# SPDX-License-Identifier: GPL-2.0-or-later
# The run-time cost of the meter. Needs what tools/setup jdk installs.
BENCHES += bench-meter
bench-meter: $(B)/bin/dvmctl $(B)/bin/benchtable
	$(Q)mkdir -p build/bench
	$(Q)tests/bench/meter/run

.PHONY: bench-meter
