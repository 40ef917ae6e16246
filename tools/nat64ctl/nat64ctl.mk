# SPDX-License-Identifier: GPL-2.0-or-later
NAT64CTL := $(sort $(wildcard tools/nat64ctl/*.c tools/nat64ctl/*/*.c tools/nat64ctl/*/core/*.c))
$(eval $(call program,nat64ctl,$(NAT64CTL),keel,libcares libnl-genl-3.0 jansson libsystemd libevent libevent_openssl libssl libcrypto,))
$(eval $(call install_program,nat64ctl,$(SBINDIR)))
$(eval $(call install,tools/nat64ctl/nat64.service tools/nat64ctl/nat64-log.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-ipfix.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-sync@.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-clat@.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64.conf,$(DATADIR)/osnc,644))
