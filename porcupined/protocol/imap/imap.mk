# SPDX-License-Identifier: GPL-2.0-or-later
IMAP := $(call sources_with,content fetch mailbox search selected)
# those that show a message, without a session
IMAP_SHOWN := $(patsubst %,porcupined/protocol/imap/content/%.c,address bodystructure envelope section) \
	porcupined/protocol/imap/string.c
# what they need of libkeel, for tests that list every file
IMAP_KEEL := $(patsubst %,tools/lib/keel/%.c,assert base64 buffer credential cursor pages sasl)
$(eval $(call library,imap,$(IMAP)))
