# SPDX-License-Identifier: GPL-2.0-or-later
SMTP_CLIENT := $(patsubst %,porcupined/smtp/%.c,answer client transaction)
SMTP := $(patsubst %,porcupined/smtp/%.c,command data dsn envelope login mailbox path repair reply session text)
SMTP_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer credential)
$(eval $(call library,smtp,$(SMTP) $(SMTP_CLIENT)))
