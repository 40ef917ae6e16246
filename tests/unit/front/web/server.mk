# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,dashboard_server,tests/unit/front/web/server.c $(patsubst %,porcupined/front/web/login/%.c,exchange session) \
	$(patsubst %,tools/lib/keel/%.c,assert base64 buffer cleanup html http http_admission http_preamble log networks share web),\
	jansson libevent libevent_openssl libssl libcrypto libsystemd,))
