# SPDX-License-Identifier: GPL-2.0-or-later
POP3 := $(sources)
# what they need of libkeel, for tests that list every file
POP3_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer credential sasl)
$(eval $(call library,pop3,$(POP3)))
