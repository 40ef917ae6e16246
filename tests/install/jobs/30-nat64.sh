# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# NAT64 with a routed pool, between an IPv6 host and an IPv4 host in namespaces.

nat64_ping() {
	ip -batch - <<-'END'
		netns add host6
		netns add host4
		link add n6 up type veth peer name eth0 netns host6
		link add n4 up type veth peer name eth0 netns host4
		address add 2001:db8:1::1/64 dev n6 nodad
		address add 198.51.100.1/24 dev n4
	END
	printf '%s\n' 'link set eth0 up' 'address add 2001:db8:1::2/64 dev eth0 nodad' 'route add ::/0 via 2001:db8:1::1' |
		ip -n host6 -batch -
	printf '%s\n' 'link set eth0 up' 'address add 198.51.100.2/24 dev eth0' 'route add default via 198.51.100.1' |
		ip -n host4 -batch -
	wait_for 120 ip netns exec host6 ping -q -c 1 -W 5 2001:db8:64::198.51.100.2 || fail 'no ping through the translator'
}

job_first_boot() {
	printf '%s\n' 'net.ipv4.ip_forward = 1' 'net.ipv6.conf.all.forwarding = 1' >/etc/sysctl.d/50-nat64.conf
	sysctl -q -p /etc/sysctl.d/50-nat64.conf
	printf '%s\n' 'instance lan mode=stateful pool6=2001:db8:64::/96' 'pool4 lan 192.0.2.16/30' >/etc/nat64.conf
	systemctl enable --now nat64
	nat64_ping
}

job_after_reboot() {
	nat64_ping
}
