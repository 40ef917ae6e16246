# SPDX-License-Identifier: GPL-2.0-or-later
MEMBER := $(patsubst %,porcupined/member/%.c,applier connect copy files join journal lock member open peers query remove root status task)
$(eval $(call library,member,$(MEMBER)))
member_PKGS := libevent libssl libcrypto jansson
