# SPDX-License-Identifier: GPL-2.0-or-later
NAT64CTL := $(patsubst %,tools/nat64ctl/%.c,arp arrival binding change check check_pool4 command device entries explain fixed follow history import import_jool import_tayga listen load logbook main nft own prefix record recorder save setting show text way who_had)
NAT64CTL += $(patsubst %,tools/nat64ctl/%.c,device_apply device_file fib link)
NAT64CTL += $(patsubst %,tools/nat64ctl/%.c,sync sync_kernel sync_link sync_status)
$(eval $(call program,nat64ctl,$(NAT64CTL),keel,libnl-genl-3.0 jansson libsystemd libevent libevent_openssl libssl libcrypto,))
$(eval $(call install_program,nat64ctl,$(SBINDIR)))
$(eval $(call install,tools/nat64ctl/nat64.service tools/nat64ctl/nat64-log.service,$(UNITDIR),644))
$(eval $(call install,tools/nat64ctl/nat64-sync@.service,$(UNITDIR),644))
