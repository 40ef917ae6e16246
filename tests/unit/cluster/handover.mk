# SPDX-License-Identifier: GPL-2.0-or-later
$(foreach name,plan schedule,$(eval $(call unit,handover_$(name),tests/unit/cluster/handover/$(name).c porcupined/cluster/handover/$(name).c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer))))
$(eval $(call unit,handover_shards,$(patsubst %,tests/unit/%.c,cluster/handover/shards cluster/handover/site store/fixture) $(HANDOVER_SRCS) \
	$(MAIL_SRCS) $(LOCAL_SRCS) $(MAIL_WIRE) $(ROUTER_SRCS) $(store_SRCS) porcupined/mail/value/address.c \
	$(patsubst %,tools/lib/keel/%.c,arena assert buffer cleanup cursor disk heap log metric pages post thread worker workqueue),$(store_PKGS) libevent libidn2 libsystemd,-lunistring))
