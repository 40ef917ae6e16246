# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,serve_submission,tests/unit/front/inbound/submission.c porcupined/front/inbound/submission/submission.c $(patsubst %,porcupined/message/%.c,date field) \
	tools/lib/keel/cursor.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,))
$(eval $(call unit,serve_parse_cache,tests/unit/front/access/parse_cache.c porcupined/front/access/imap/parse_cache.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,serve_guess,tests/unit/account/login/guess.c porcupined/account/login/guess.c porcupined/node/tally.c porcupined/node/tally_key.c porcupined/net/limits.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor),libcrypto,))
$(eval $(call unit,serve_dns_cache,tests/unit/front/inbound/dns_cache.c porcupined/front/inbound/verification/dns_cache.c porcupined/node/dns/records.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cursor),jansson,))
