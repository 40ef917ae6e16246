# SPDX-License-Identifier: GPL-2.0-or-later
# The import of a Maildir, against doveadm.
BENCHES += bench-import

bench-import: $(B)/bin/porcupined $(B)/bin/porcupinectl
	$(Q)tests/bench/import

.PHONY: bench-import
