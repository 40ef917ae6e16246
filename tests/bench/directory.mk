# SPDX-License-Identifier: GPL-2.0-or-later
# Accounts from an LDAP directory; BENCH_STAGES selects stages, which tests/bench/directory --help lists.
BENCHES += bench-directory

bench-directory: $(addprefix $(B)/bin/,porcupined porcupinectl mailload benchtable) build/default/bench/mapsize.so
	$(Q)tools/setup bench webmail
	$(Q)tests/bench/directory $(BENCH_STAGES)

.PHONY: bench-directory
