# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,sieve,tests/fuzz/sieve.c $(SIEVE) $(MESSAGE) $(SIEVE_KEEL),libcrypto,-lunistring))
