# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,account_routing,tests/unit/filter/routing.c porcupined/mail/script/routing.c porcupined/mail/script/preset.c \
	$(SIEVE) $(MESSAGE) $(SIEVE_KEEL),libcrypto,-lunistring))
