# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,sieve,$(patsubst %,tests/unit/filter/sieve/%.c,main language actions limits extensions leniency) $(SIEVE) $(MESSAGE) $(SIEVE_KEEL),\
	libcrypto,-lunistring))
