# SPDX-License-Identifier: GPL-2.0-or-later
MILTER := $(sources)
MILTER_NEEDS := $(patsubst %,porcupined/message/%.c,date field trace) $(patsubst %,porcupined/protocol/smtp/%.c,mailbox path repair text) \
	$(patsubst %,tools/lib/keel/%.c,buffer credential cursor)
$(eval $(call library,milter,$(MILTER)))
