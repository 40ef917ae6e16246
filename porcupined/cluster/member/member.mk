# SPDX-License-Identifier: GPL-2.0-or-later
MEMBER := $(call sources_with,copy membership peer recovery rejoin replica)
$(eval $(call library,member,$(MEMBER)))
member_PKGS := libevent libssl libcrypto jansson
