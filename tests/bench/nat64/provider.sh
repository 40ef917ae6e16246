# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # shared with `scenario` and `road.sh`
# A provider's router: 4000 subscribers with a route each, and nexthop objects in both families. Sourced by `scenario`.
set -euo pipefail

provider() {
	local nat64=("${many_nat64[@]}") nat46=("${many_nat46[@]}") extra=("peers=$many") i
	{
		echo "nexthop add id 4 via 198.51.100.2 dev out0"
		echo "nexthop add id 6 via 2001:db8:2::2 dev out0"
		echo "route add 198.18.0.0/15 nhid 4"
		# Forwarded packets go to the addresses of many6, translated ones to the hosts' prefixes.
		for ((i = 0; i < many; i++)); do
			printf 'route add 2001:db8:5:%x::/64 nhid 6\nroute add 2001:db8:5::1:%x nhid 6\n' $i $i
		done
	} | r ip -b -
	sleep 30
	way forward4_provider "${many4[@]}" 64 "$many"
	way forward6_provider "${many6[@]}" 64 "$many"
	load configuration
	stateful @_provider 64 "$many" "peers=$many" each=1
	unload
	r ip nexthop flush >/dev/null
	sleep 30
}
provider
