# SPDX-License-Identifier: GPL-2.0-or-later
AUTH := $(sources)
$(eval $(call library,auth,$(AUTH)))
auth_PKGS := libidn2 libcrypto
auth_LIBS := -lunistring -lcrypt -largon2
