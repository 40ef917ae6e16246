# SPDX-License-Identifier: GPL-2.0-or-later
# Users also need the library message, libcrypto and -lunistring.
SIEVE := $(sources)
SIEVE_KEEL := $(patsubst %,tools/lib/keel/%.c,arena base64 buffer cursor text)
$(eval $(call library,sieve,$(SIEVE)))
