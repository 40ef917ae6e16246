# SPDX-License-Identifier: GPL-2.0-or-later
TRANSPORT := $(patsubst %,porcupined/transport/%.c,credentials link stream)
$(eval $(call library,transport,$(TRANSPORT)))
transport_PKGS := libevent libssl libcrypto
