# SPDX-License-Identifier: GPL-2.0-or-later
TRANSPORT := $(sources)
$(eval $(call library,transport,$(TRANSPORT)))
transport_PKGS := libevent libssl libcrypto
