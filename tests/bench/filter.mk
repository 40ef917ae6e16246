# SPDX-License-Identifier: GPL-2.0-or-later
# Sieve at delivery; BENCH_STAGES selects stages, which tests/bench/filter --help lists.
BENCHES += bench-filter

bench-filter: $(addprefix $(B)/bin/,porcupined porcupinectl mailload benchtable) build/default/bench/mapsize.so
	$(Q)tools/setup bench
	$(Q)tests/bench/filter $(BENCH_STAGES)

.PHONY: bench-filter
