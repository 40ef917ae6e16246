# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,junk_extract,tests/fuzz/junk_extract.c $(patsubst %,porcupined/filter/junk/%.c,extract model score sender \
	sender_list sender_typed words) \
	$(wildcard porcupined/message/*.c) porcupined/mail/value/address.c \
	$(patsubst %,tools/lib/keel/%.c,base64 buffer cleanup credential cursor),libcrypto libidn2,-lm -lunistring))
