# SPDX-License-Identifier: GPL-2.0-or-later
DKIM := $(patsubst %,porcupined/dkim/%.c,author body key ring signature wrap)
$(eval $(call library,dkim,$(DKIM)))
