# SPDX-License-Identifier: GPL-2.0-or-later
# porcupined against Dovecot's imapd.
BENCHES += bench-imap

bench-imap: $(B)/bin/porcupined $(B)/bin/porcupinectl $(B)/bin/benchtable
	$(Q)tests/bench/imap

.PHONY: bench-imap

BENCHES += bench-imap-growth

bench-imap-growth: $(B)/bin/porcupined
	$(Q)tests/bench/imap-growth

.PHONY: bench-imap-growth
