# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # shared with `scenario` and `road.sh`
# A MAP-T border relay with 16 rules on a provider's router: 4000 customers with a route each, and nexthop objects in
# both families. Sourced by `scenario`.
set -euo pipefail

relay_configuration() {
	local i
	echo "instance relay pool6=2001:db8:ffff::/64"
	for ((i = 0; i < 16; i++)); do
		printf 'map relay 2001:db8:%x00::/40 100.%d.0.0/24 16\n' $((16 + i)) $((64 + i))
	done
}

relay() {
	local extra=("peers=$many" edges=1) i
	{
		echo "nexthop add id 4 via 198.51.100.2 dev out0"
		echo "nexthop add id 6 via 2001:db8:2::2 dev out0"
		echo "route add 198.18.0.0/15 nhid 4"
		for ((i = 0; i < many; i++)); do
			printf 'route add 2001:db8:%x:%x00::/56 nhid 6\n' $((0x1600 + i / 256)) $((i % 256))
		done
	} | r ip -b -
	load relay_configuration
	translated mapt_siit64 relay 64 6 2001:db8:1600::6446:0:0 2001:db8:ffff:0:c6:1200:: 64 "$many"
	translated mapt_siit46 relay 46 4 198.18.0.0 100.70.0.0 64 "$many"
	unload
	r ip nexthop flush >/dev/null
	sleep 30
}
relay
