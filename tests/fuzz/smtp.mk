# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,smtp,tests/fuzz/smtp.c $(SMTP) $(SMTP_KEEL),,-lunistring))
$(eval $(call fuzzer,smtp_client,tests/fuzz/smtp_client.c porcupined/protocol/smtp/dsn.c $(SMTP_CLIENT) $(SMTP_KEEL),,-lunistring))
$(eval $(call fuzzer,routing,tests/fuzz/routing.c tools/porcupinectl/alias_file.c tools/sendmail/compose.c \
	porcupined/mail/value/address.c porcupined/store/local/srs.c porcupined/message/date.c porcupined/message/field.c \
	$(patsubst %,tools/lib/keel/%.c,base64 buffer cleanup cursor text utf8),jansson libidn2 libcrypto,-lunistring))
