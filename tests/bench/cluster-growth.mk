# SPDX-License-Identifier: GPL-2.0-or-later
# A fourth node joins three under load; BENCH_MESSAGES=... sets the size.
$(eval $(call program,bench-fill,tests/bench/fill.c,store keel message,$(store_PKGS) jansson libsystemd,-lm))

bench-cluster-growth: $(addprefix $(B)/bin/,porcupined porcupinectl bench-fill benchtable)
	$(Q)tests/bench/cluster-growth

.PHONY: bench-cluster-growth
