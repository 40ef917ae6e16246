# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# A shipped SPINE extension on a veth pair, in the path of a ping.

spine_install() {
	ip netns add friend
	ip link add wire0 up type veth peer name wire1 netns friend
	ip address add 203.0.113.1/24 dev wire0
	printf '%s\n' 'address add 203.0.113.2/24 dev wire1' 'link set wire1 up' | ip -n friend -batch -
	spinectl device add spine0 wire0
	spinectl install spine0 /usr/lib/spine/counter.bpf.o
	wait_for 120 ip netns exec friend ping -q -c 1 -W 5 203.0.113.1 || fail 'no ping past the extension'
	spinectl stats spine0 counter | grep '^spine0 counter passed [1-9]' || fail 'the extension saw no packet'
}

job_first_boot() {
	spine_install
}

# spined starts by itself, but a reboot removes devices and extensions.
job_after_reboot() {
	spine_install
}
