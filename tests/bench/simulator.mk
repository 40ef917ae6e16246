# SPDX-License-Identifier: GPL-2.0-or-later
# What the simulator is worth; BENCH_STAGES="speed" selects stages, which tests/bench/simulator --help lists.
# It takes up to four hours, so `make bench` leaves it out.
bench-simulator: simulator $(B)/bin/benchtable
	$(Q)tests/bench/simulator $(BENCH_STAGES)

.PHONY: bench-simulator
