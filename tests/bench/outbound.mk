# SPDX-License-Identifier: GPL-2.0-or-later
# Submission, signing and relaying on three nodes, against Postfix with OpenDKIM.
BENCHES += bench-outbound

bench-outbound: $(addprefix $(B)/bin/,porcupined porcupinectl benchtable)
	$(Q)tests/bench/outbound

.PHONY: bench-outbound
