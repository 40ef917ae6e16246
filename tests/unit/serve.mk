# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,serve_submission,tests/unit/serve/submission.c porcupined/serve/submission.c $(patsubst %,porcupined/message/%.c,date field) \
	tools/lib/keel/cursor.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,))
$(eval $(call unit,serve_parse_cache,tests/unit/serve/parse_cache.c porcupined/serve/parse_cache.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,serve_guess,tests/unit/serve/guess.c porcupined/serve/guess.c porcupined/node/tally.c porcupined/net/limits.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor),libcrypto,))
