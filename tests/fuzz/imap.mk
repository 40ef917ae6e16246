# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,imap,tests/fuzz/imap.c tests/fuzz/imap_reply.c $(patsubst %,tests/unit/protocol/imap/%.c,account backend) $(IMAP) $(IMAP_KEEL) $(MESSAGE),,-lunistring))
