# SPDX-License-Identifier: GPL-2.0-or-later
AUTH := $(patsubst %,porcupined/auth/%.c,address crypt login_cache password scheme srs)
$(eval $(call library,auth,$(AUTH)))
auth_PKGS := libidn2 libcrypto
auth_LIBS := -lunistring -lcrypt -largon2
