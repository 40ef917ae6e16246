# SPDX-License-Identifier: GPL-2.0-or-later
ZONE_FUZZED := $(patsubst %,porcupined/filter/origin/%.c,answers spf spf_macro spf_term) \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor log networks)
$(eval $(call fuzzer,mail_zone,tests/fuzz/mail_zone.c porcupined/node/dns/records.c $(ZONE_FUZZED),jansson libsystemd,))
$(eval $(call fuzzer,mail_origin,tests/fuzz/mail_origin.c $(ZONE_FUZZED) $(patsubst %,porcupined/filter/origin/%.c,dmarc origin origin_author origin_header) \
	$(DKIM) porcupined/mail/value/address.c $(patsubst %,porcupined/message/%.c,address charset field header transfer utf8 word) \
	tools/lib/keel/base64.c,jansson libsystemd libcrypto libidn2,-lunistring))
