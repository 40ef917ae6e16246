# SPDX-License-Identifier: GPL-2.0-or-later
LIST_CORE := $(patsubst %,porcupined/list/core/%.c,body decide file header notice record rewrite settings token)
LIST_KEEL := $(patsubst %,tools/lib/keel/%.c,base64 buffer credential cursor)
$(eval $(call library,list,$(LIST_CORE) porcupined/list/held.c porcupined/list/state.c))
