# SPDX-License-Identifier: GPL-2.0-or-later
# An ordinary user beside abusive clients; BENCH_STAGES selects cases, which tests/bench/fairness --help lists.
BENCHES += bench-fairness

bench-fairness: $(addprefix $(B)/bin/,porcupined porcupinectl benchtable)
	$(Q)tests/bench/fairness $(BENCH_STAGES)

.PHONY: bench-fairness
