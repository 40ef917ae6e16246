# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,imap_item,tests/fuzz/imap_item.c $(patsubst %,porcupined/protocol/imap/%.c,content/content content/item content/part search/order search/thread) \
	$(IMAP_SHOWN) $(IMAP_KEEL) $(MESSAGE),,-lunistring))
$(eval $(call fuzzer,imap_extract,tests/fuzz/imap_extract.c $(IMAP) $(IMAP_KEEL) $(MESSAGE),,-lunistring))
