# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# NAT64 with a routed pool, between an IPv6 host and an IPv4 host in namespaces; and session synchronization.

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

# The peer router is a namespace. It must learn the session of the ping from the shipped unit.
nat64_sync() {
	ip netns add peer
	ip link add sync0 up type veth peer name sync0 netns peer
	ip address add 10.64.0.1/30 dev sync0
	printf '%s\n' 'link set sync0 up' 'address add 10.64.0.2/30 dev sync0' | ip -n peer -batch -
	sed s/first/second/ /etc/nat64.conf >"$TMPDIR/peer.conf"
	ip netns exec peer nat64ctl load "$TMPDIR/peer.conf"
	(umask 077 && od -An -N32 -tx1 -w32 /dev/urandom | tr -d ' ' >/etc/nat64-sync.key)
	echo ADDRESS=10.64.0.1:6464 >/etc/default/nat64-sync-lan
	systemd-run -q -u peer -p NetworkNamespacePath=/run/netns/peer nat64ctl sync --socket /run/peer.sock lan 10.64.0.1:6464
	systemctl start nat64-sync@lan
	wait_for 300 nat64ctl sync --status lan
	wait_for 120 sh -c 'ip netns exec host6 ping -q -c 1 -W 5 2001:db8:64::198.51.100.2 &&
		ip netns exec peer nat64ctl session list lan | grep 2001:db8:1::2' || fail 'the peer has no session'
	systemctl stop peer nat64-sync@lan
}

job_first_boot() {
	printf '%s\n' 'net.ipv4.ip_forward = 1' 'net.ipv6.conf.all.forwarding = 1' >/etc/sysctl.d/50-nat64.conf
	sysctl -q -p /etc/sysctl.d/50-nat64.conf
	printf '%s\n' 'instance lan mode=stateful pool6=2001:db8:64::/96 failover=first' 'pool4 lan 192.0.2.16/30' \
		>/etc/nat64.conf
	systemctl enable --now nat64
	nat64_ping
	nat64_sync
}

job_after_reboot() {
	nat64_ping
}
