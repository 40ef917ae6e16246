# SPDX-License-Identifier: GPL-2.0-or-later
# The console's list of accounts, with a million of them.
BENCHES += bench-console

bench-console: $(addprefix $(B)/bin/,porcupined porcupinectl benchtable)
	$(Q)tests/bench/console

.PHONY: bench-console
