# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,nat64ctl_arrival,tests/unit/nat64ctl/arrival.c tools/nat64ctl/arrival.c,,))
$(eval $(call unit,nat64ctl_history,tests/unit/nat64ctl/history.c tools/nat64ctl/log/history.c tools/nat64ctl/log/record.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,))
$(eval $(call unit,nat64ctl_clat,tests/unit/nat64ctl/clat.c $(wildcard tools/nat64ctl/clat/core/*.c) tools/lib/keel/cursor.c,,))
$(eval $(call unit,nat64ctl_sync_address,tests/unit/nat64ctl/sync_address.c tools/nat64ctl/sync/address.c $(addprefix tools/lib/keel/,buffer.c cleanup.c endpoint.c),,))
$(eval $(call unit,nat64ctl_dhcp,tests/unit/nat64ctl/dhcp.c $(addprefix tools/nat64ctl/,map/dhcp.c map/rule.c prefix.c text.c) $(addprefix tools/lib/keel/,buffer.c cleanup.c text.c disk.c),,))
