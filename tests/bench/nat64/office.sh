# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # shared with `scenario` and `road.sh`
# The shipped configuration beside IPv4 masquerading and Jool, under the rules of the guide's office. Sourced by `scenario`
# and `traced`.
set -euo pipefail

office_rules() {
	sed -n '/^table \(ip nat\|inet filter\) {$/,/^}$/{s/"n6"/"in0"/; s/"n4"/"out0"/; p}' Documentation/guide/nat64.md |
		r nft -f -
	r sysctl -qw net.netfilter.nf_conntrack_udp_timeout{,_stream}=36000
}

# office_establish FAMILY SOURCE DESTINATION: one datagram and its reply
office_establish() {
	r "$writer" in0 "$mac" "$@" 64 1 0 each=64 learn=/run/flows out=out0
	r "$writer" in0 "$mac" "${nat46[@]}" 64 1 1 back=/run/flows order=sweep rounds=1 >/dev/null
}

# office_flow NAME FAMILY SOURCE DESTINATION: establishes one flow, and measures both of its directions
office_flow() {
	local name=$1 extra=()
	shift
	office_establish "$@"
	sleep 5
	extra=(each=64)
	way "office_${name}_64" "$@" 64 1
	extra=(back=/run/flows)
	way "office_${name}_46" "${nat46[@]}" 64 1
}

# The benchmark's hosts are behind another router.
office_configuration() {
	sed -e 's/64:ff9b::/2001:db8:46::/; s/ lan / nat /; /^instance/s,$, clients=2001:db8:5::/48 lifetime-udp=36000,' \
		tools/nat64ctl/nat64.conf
}

# NAT stays registered in the namespace, so `scenario` calls this last.
office() {
	office_rules
	sleep 10
	office_flow masquerade 4 192.0.2.9 198.51.100.2
	load office_configuration
	stateful @_office 64 1
	unload
	[[ -e $peers/jool.ko ]] || return 0
	insmod "$peers/jool_common.ko"
	insmod "$peers/jool.ko"
	jool_run jool instance add --netfilter --pool6 2001:db8:46::/96
	sleep 30
	office_flow jool "${nat64[@]}"
}
