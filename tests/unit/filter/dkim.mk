# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,dkim,tests/unit/filter/dkim/dkim.c $(DKIM) $(patsubst %,porcupined/message/%.c,field header) \
	$(patsubst %,tools/lib/keel/%.c,base64 buffer cursor),libcrypto,))
