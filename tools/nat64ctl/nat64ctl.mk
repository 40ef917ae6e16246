# SPDX-License-Identifier: GPL-2.0-or-later
NAT64CTL := $(sort $(wildcard tools/nat64ctl/*.c tools/nat64ctl/*/*.c tools/nat64ctl/*/core/*.c))
NAT64CTL_PACKAGES := libnl-genl-3.0 jansson
ifeq ($(SMALL),1)
# Without sync and the CLAT. check still reads the status of sync.
NAT64CTL := $(filter-out tools/nat64ctl/clat/% tools/nat64ctl/sync/%,$(NAT64CTL)) tools/nat64ctl/sync/status.c
SYSTEMD := 0
override CPPFLAGS += -DNAT64CTL_SMALL=true
else
NAT64CTL := $(filter-out tools/nat64ctl/small/%,$(NAT64CTL))
NAT64CTL_PACKAGES += libcares libevent libevent_openssl libssl libcrypto
endif
ifeq ($(SYSTEMD),0)
# For small routers: only nat64ctl builds so, from the parts of libkeel that it uses.
override CPPFLAGS += -I tools/lib/keel/standalone
NAT64CTL += $(patsubst %,tools/lib/keel/%.c,buffer cleanup credential cursor disk endpoint extack log netlink option \
	rtnetlink subcommand subcommand_help subcommand_nearest text)
$(eval $(call program,nat64ctl,$(NAT64CTL),,$(NAT64CTL_PACKAGES),))
else
$(eval $(call program,nat64ctl,$(NAT64CTL),keel,$(NAT64CTL_PACKAGES) libsystemd,))
endif
$(eval $(call install_program,nat64ctl,$(SBINDIR)))
$(eval $(call install,tools/nat64ctl/nat64.service tools/nat64ctl/nat64-log.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-ipfix.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-sync@.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-clat@.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nftables-nat64.conf,$(UNITDIR)/nftables.service.d,644))
$(eval $(call install,tools/nat64ctl/nat64.conf,$(DATADIR)/osnc,644))
