# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,auth_address,tests/unit/auth/address.c porcupined/auth/address.c tools/lib/keel/cleanup.c,libidn2 libcrypto,-lunistring))
$(eval $(call unit,auth_password,tests/unit/auth/password.c $(patsubst %,porcupined/auth/%.c,crypt password scheme) \
	$(patsubst %,tools/lib/keel/%.c,base64 buffer cleanup),libcrypto,-lcrypt -largon2))
$(eval $(call unit,auth_login_cache,tests/unit/auth/login_cache.c porcupined/auth/login_cache.c,libcrypto,))
$(eval $(call unit,auth_srs,tests/unit/auth/srs.c $(patsubst %,porcupined/auth/%.c,address srs) \
	$(patsubst %,tools/lib/keel/%.c,buffer cleanup),libidn2 libcrypto,-lunistring))
