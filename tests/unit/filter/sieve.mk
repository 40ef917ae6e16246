# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,sieve,$(patsubst %,tests/unit/filter/sieve/%.c,main language actions limits) $(SIEVE) $(MESSAGE) $(SIEVE_KEEL),\
	libpcre2-8 libcrypto,-lunistring))
