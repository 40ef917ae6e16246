# SPDX-License-Identifier: GPL-2.0-or-later
MEMBER := $(patsubst %,porcupined/member/%.c,applier checkpoint connect copy describe files group host join journal lead lock member \
	open peers query remove report root split status store task view)
$(eval $(call library,member,$(MEMBER)))
member_PKGS := libevent libssl libcrypto jansson
