# SPDX-License-Identifier: GPL-2.0-or-later
JOURNAL := $(sources)
# its dependencies, for tests that list every file
JOURNAL_USES := porcupined/mail/value/crc32c.c $(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor disk)
$(eval $(call library,journal,$(JOURNAL)))
