# SPDX-License-Identifier: GPL-2.0-or-later
IMAP := $(patsubst %,porcupined/imap/%.c,address append attribute bodystructure change command content date envelope fetch flag key list \
	login mailbox match name parse reply search section session status string view)
IMAP += $(patsubst %,porcupined/imap/%.c,item order part result sort thread value)
IMAP += $(patsubst %,porcupined/imap/%.c,recent resync use)
# those that show a message, without a session
IMAP_SHOWN := $(patsubst %,porcupined/imap/%.c,address bodystructure envelope section string)
# what they need of libkeel, for tests that list every file
IMAP_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer credential cursor sort)
$(eval $(call library,imap,$(IMAP)))
