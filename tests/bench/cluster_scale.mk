# SPDX-License-Identifier: GPL-2.0-or-later
# Real and simulated clusters of many sizes; BENCH_STAGES selects stages, which tests/bench/cluster-scale --help lists.
BENCHES += bench-cluster-scale

bench-cluster-scale: $(addprefix $(B)/bin/,porcupined porcupinectl mailload benchtable cluster-scale-sim)
	$(Q)tests/bench/cluster-scale $(BENCH_STAGES)

.PHONY: bench-cluster-scale
