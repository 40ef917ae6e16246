# SPDX-License-Identifier: GPL-2.0-or-later
QUEUE := $(patsubst %,porcupined/queue/%.c,entry report route)
$(eval $(call library,queue,$(QUEUE)))
