# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,auth_address,tests/unit/mail/value/address.c porcupined/mail/value/address.c tools/lib/keel/cleanup.c,libidn2 libcrypto,-lunistring))
$(eval $(call unit,auth_password,tests/unit/account/password.c $(patsubst %,porcupined/account/%.c,crypt password scheme) \
	$(patsubst %,tools/lib/keel/%.c,base64 buffer cleanup),libcrypto,-lcrypt -largon2))
$(eval $(call unit,auth_login_cache,tests/unit/account/login_cache.c porcupined/account/login_cache.c,libcrypto,))
$(eval $(call unit,auth_srs,tests/unit/store/local/srs.c porcupined/mail/value/address.c porcupined/store/local/srs.c \
	$(patsubst %,tools/lib/keel/%.c,buffer cleanup),libidn2 libcrypto,-lunistring))
