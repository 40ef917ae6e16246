# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # shared with `scenario` and `road.sh`
# The office with a flowtable. Sourced by `scenario`. A flowtable expects replies on the uplink, so each measurement gets
# a new router between two veths.
set -euo pipefail

offloaded_router() {
	local end
	ip netns del router
	[[ ! -e /run/netns/ends ]] || ip netns del ends
	ip netns add router
	ip netns add ends
	ip netns exec ends sysctl -qw net.ipv6.conf.default.disable_ipv6=1
	r sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0
	ip -n router -batch - <<-END
		link set lo up
		link add in0 up address $mac type veth peer name lan netns ends
		link add out0 up address $mac type veth peer name uplink netns ends
		address add 2001:db8:1::1/64 dev in0
		address add 192.168.1.1/24 dev in0
		address add 198.51.100.1/24 dev out0
		route add default via 198.51.100.2
	END
	for end in lan uplink; do
		printf '%s\n' "tuntap add to-$end mode tap" "link set to-$end up" "link set $end up" | ip -n ends -batch -
		tc -n ends qdisc add dev to-$end ingress
		tc -n ends filter add dev to-$end ingress matchall action mirred egress redirect dev $end
	done
	printf "neighbour add %s lladdr $strange\n" '198.51.100.2 dev out0' {192.168.1.,2001:db8:1::}{100..199}' dev in0' |
		ip -n router -batch -
	office_rules
	r nft 'add flowtable inet filter fast { hook ingress priority 0; devices = { in0, out0 }; }
		insert rule inet filter forward meta l4proto { tcp, udp } flow add @fast'
	r sysctl -qw net.netfilter.nf_flowtable_{udp,tcp}_timeout=18000
	sleep 10
}

offloaded_measure() {
	PYTHONPATH=tests/lib /usr/bin/python3 -B tests/bench/nat64/offloaded.py "$@"
	PYTHONPATH=tests/lib /usr/bin/python3 -B tests/bench/nat64/bulk.py "$@"
}

# After `office`, which has loaded Jool.
offloaded() {
	offloaded_router
	offloaded_measure masquerade 192.168.1. ''
	offloaded_router
	load office_configuration
	offloaded_measure stateful 2001:db8:1:: 2001:db8:46::
	unload
	[[ -e $peers/jool.ko ]] || return 0
	offloaded_router
	jool_run jool instance add --netfilter --pool6 2001:db8:46::/96
	offloaded_measure jool 2001:db8:1:: 2001:db8:46::
}
