# SPDX-License-Identifier: GPL-2.0-or-later
IMAP := $(sources)
# those that show a message, without a session
IMAP_SHOWN := $(patsubst %,porcupined/protocol/imap/%.c,address bodystructure envelope section string)
# what they need of libkeel, for tests that list every file
IMAP_KEEL := $(patsubst %,tools/lib/keel/%.c,assert base64 buffer credential cursor pages sasl sort)
$(eval $(call library,imap,$(IMAP)))
