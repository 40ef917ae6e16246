# SPDX-License-Identifier: GPL-2.0-or-later
SMTP_CLIENT := $(patsubst %,porcupined/protocol/smtp/%.c,answer client transaction)
SMTP := $(filter-out $(SMTP_CLIENT),$(sources))
SMTP_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer credential sasl)
$(eval $(call library,smtp,$(SMTP) $(SMTP_CLIENT)))
