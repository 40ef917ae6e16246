# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,web,tests/fuzz/web.c porcupined/front/web/login/exchange.c $(patsubst %,jvm-broker/broker/%.c,access digest) \
	$(patsubst %,tools/lib/keel/%.c,assert base64 buffer cleanup disk html http http_admission http_preamble log networks secret share text web),\
	jansson libevent libevent_openssl libssl libcrypto libsystemd,))
