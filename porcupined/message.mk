# SPDX-License-Identifier: GPL-2.0-or-later
MESSAGE_STRUCTURE := $(patsubst %,porcupined/message/%.c,address boundary field parameter structure)
MESSAGE_TEXT := $(patsubst %,porcupined/message/%.c,charset finder fold preview subject text transfer utf7 utf8 word)
MESSAGE := $(patsubst %,porcupined/message/%.c,date header trace) $(MESSAGE_STRUCTURE) $(MESSAGE_TEXT)
MESSAGE += porcupined/message/use.c
MESSAGE += porcupined/message/nfc.c
$(eval $(call library,message,$(MESSAGE)))
