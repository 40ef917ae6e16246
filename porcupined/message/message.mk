# SPDX-License-Identifier: GPL-2.0-or-later
MESSAGE_STRUCTURE := $(patsubst %,porcupined/message/%.c,address boundary field parameter structure)
MESSAGE_TEXT := $(patsubst %,porcupined/message/%.c,charset finder fold grams html html_name preview subject text transfer utf7 utf8 word)
MESSAGE := $(sources)
$(eval $(call library,message,$(MESSAGE)))
