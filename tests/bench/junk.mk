# SPDX-License-Identifier: GPL-2.0-or-later
# The junk filter's accuracy and cost; BENCH_STAGES=users selects stages, which tests/bench/junk --help lists.
BENCHES += bench-junk

bench-junk: $(addprefix $(B)/bin/,porcupined porcupinectl benchtable)
	$(Q)tests/bench/junk $(BENCH_STAGES)

.PHONY: bench-junk
