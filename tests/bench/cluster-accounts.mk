# SPDX-License-Identifier: GPL-2.0-or-later
# One node with a million accounts.
bench-cluster-accounts: $(addprefix $(B)/bin/,porcupined porcupinectl mailload benchtable)
	$(Q)tests/bench/cluster-accounts

bench-cluster-scale: bench-cluster-accounts

.PHONY: bench-cluster-accounts bench-cluster-scale
