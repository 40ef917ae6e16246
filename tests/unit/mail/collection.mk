# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,collection,tests/unit/mail/collection/plan.c \
	$(patsubst %,porcupined/mail/collection/%.c,journal plan resource table) \
	tools/lib/keel/assert.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,-lunistring))
