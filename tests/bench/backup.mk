# SPDX-License-Identifier: GPL-2.0-or-later
# What backups every 15 minutes cost; BENCH_STAGES=cpu selects stages, which tests/bench/backup --help lists.
BENCHES += bench-backup

bench-backup: $(addprefix $(B)/bin/,porcupined porcupinectl bench-fill benchtable) build/default/fault/time_warp.so
	$(Q)tests/bench/backup $(BENCH_STAGES)

.PHONY: bench-backup
