# SPDX-License-Identifier: GPL-2.0-or-later
# The whole core, without its main() and the system calls that start a front.
$(eval $(call fuzzer,front_link,tests/fuzz/front_link.c $(wildcard tests/fuzz/link/*.c) \
	$(filter-out %/daemon/main.c %/fronts/program.c,$(NODE)),$(NODE_PKGS),$(NODE_LIBS)))
$(B)/fuzzer/front_link: $(patsubst %,$(B)/lib/lib%.a,$(NODE_PARTS))
