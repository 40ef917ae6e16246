# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,search_segment,tests/unit/search/segment.c $(patsubst %,porcupined/search/%.c,catalog segment) \
	porcupined/mail/value/crc32c.c $(patsubst %,porcupined/message/%.c,grams utf8) \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup),,))
