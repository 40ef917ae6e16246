# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# no set -e: sourced by what has it. Inside a machine: two networks with a router between them, each a namespace: left (l0) -- (in0) router (out0) -- (r0) right.

r() {
	ip netns exec router "$@"
}
l() {
	ip netns exec left "$@"
}

# What the extensions have forwarded so far.
by_extension() {
	r spinectl stats | awk '$3 == "forwarded" { n += $4 } END { print n + 0 }'
}
# The same of the host.
by_host() {
	r cat /proc/net/snmp | awk '/^Ip:/ { n = $7 } END { print n }'
}

# wires [HARDWARE...]: the two, of veth pairs, or between the virtio-net devices with these addresses: left, router, router, right
wires() {
	local end device
	if ((!$#)); then
		modprobe veth
		ip link add l0 netns left type veth peer name in0 netns router
		ip link add r0 netns right type veth peer name out0 netns router
		return
	fi
	modprobe virtio_net
	for end in "left l0" "router in0" "router out0" "right r0"; do
		device=$(grep -l "$1" /sys/class/net/*/address)
		device=${device%/address}
		ip link set "${device##*/}" netns "${end% *}" name "${end#* }"
		shift
	done
	ip -n right link set r0 promisc on # packets go to neighbours that are none, to be told apart
}

# networks SPINE.ko [HARDWARE...]: all of it, the kernel as the router
networks() {
	local name namespace port address4 address6
	mkdir -p /run/bpf
	mount -t bpf bpf /run/bpf
	insmod "$1"
	tests/vm/lockdown
	for name in left router right; do
		ip netns add $name
		ip -n $name link set lo up
	done
	r sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
	wires "${@:2}"
	# what XDP sends into a veth needs a far end that polls; and it knows nothing of checksums that are still to be made
	l ethtool -K l0 tx off gro on >/dev/null
	ip netns exec right ethtool -K r0 tx off gro on >/dev/null
	while read -r namespace port address4 address6; do
		ip -n "$namespace" address add "$address4" dev "$port"
		ip -n "$namespace" address add "$address6" dev "$port" nodad
		ip -n "$namespace" link set "$port" up
	done <<-END
		left l0 192.0.2.2/24 2001:db9::2/64
		router in0 192.0.2.1/24 2001:db9::1/64
		router out0 198.51.100.1/24 2001:dba::1/64
		right r0 198.51.100.2/24 2001:dba::2/64
	END
	ip -n left route add default via 192.0.2.1
	ip -n left route add default via 2001:db9::1
	ip -n right route add default via 198.51.100.1
	ip -n right route add default via 2001:dba::1
	# The kernel patches its own code when it computes the first label of a flow, for the first error that it sends. Under this emulation another processor
	# sometimes runs into the half-patched place, and the machine dies of "Oops: int3"; so it does that now, as nobody else sends.
	l ping -q -c 1 -t 1 -W 5 2001:dba::2 >/dev/null || true
}

# Sets spined to its process.
start_spined() {
	local tries
	: >>/run/spined.conf
	ip netns exec router spined --config /run/spined.conf --set pins=/run/bpf/spine --set load_time=1h 2>>/run/spined.log & # not by r: its process would be a shell
	# shellcheck disable=SC2034 # for who sources this
	spined=$!
	for ((tries = 0; tries < 1200; tries++)); do
		! r spinectl status >/dev/null 2>&1 || return 0
		sleep 0.05
	done
	echo "spined does not answer: $(cat /run/spined.log)" >&2
	return 1
}
