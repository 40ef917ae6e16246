# SPDX-License-Identifier: GPL-2.0-or-later
# The search index against a scan, beside Dovecot's Xapian index and SQLite's FTS5.
BENCHES += bench-search

bench-search: $(addprefix $(B)/bin/,porcupined porcupinectl benchtable mailload) $(B)/bench/mapsize.so
	$(Q)tests/bench/search $(BENCH_STAGES)

.PHONY: bench-search
