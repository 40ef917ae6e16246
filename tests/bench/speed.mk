# SPDX-License-Identifier: GPL-2.0-or-later
# porcupined on ordinary mail and crowds; BENCH_STAGES=counts selects stages, which tests/bench/speed --help lists.
BENCHES += bench-speed

bench-speed: $(addprefix $(B)/bin/,porcupined porcupinectl mailload benchtable)
	$(Q)tests/bench/speed $(BENCH_STAGES)

.PHONY: bench-speed
