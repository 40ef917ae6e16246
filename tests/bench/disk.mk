# SPDX-License-Identifier: GPL-2.0-or-later
# What stored mail costs on the disk; BENCH_STAGES=cold selects stages, which tests/bench/disk --help lists.
BENCHES += bench-disk

bench-disk: $(addprefix $(B)/bin/,porcupined porcupinectl benchtable) build/default/fault/time_warp.so
	$(Q)tests/bench/disk $(BENCH_STAGES)

.PHONY: bench-disk
