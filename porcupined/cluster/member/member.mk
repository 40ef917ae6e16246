# SPDX-License-Identifier: GPL-2.0-or-later
MEMBER := $(sources)
$(eval $(call library,member,$(MEMBER)))
member_PKGS := libevent libssl libcrypto jansson
