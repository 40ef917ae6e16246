# SPDX-License-Identifier: GPL-2.0-or-later
CLUSTER := $(sources)
CLUSTER_USES := porcupined/mail/value/crc32c.c $(patsubst %,tools/lib/keel/%.c,buffer cursor)
$(eval $(call library,cluster,$(CLUSTER)))
