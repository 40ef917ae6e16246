# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# A shipped SPINE extension on a veth pair, in the path of a ping.

spine_wire_add() {
	ip netns add friend
	ip link add wire0 up type veth peer name wire1 netns friend
	ip address add 203.0.113.1/24 dev wire0
	printf '%s\n' 'address add 203.0.113.2/24 dev wire1' 'link set wire1 up' | ip -n friend -batch -
}

spine_check() {
	wait_for 120 ip netns exec friend ping -q -c 1 -W 5 203.0.113.1 || fail 'no ping past the extension'
	spinectl stats spine0 counter | grep '^spine0 counter passed [1-9]' || fail 'the extension saw no packet'
}

job_first_boot() {
	spine_wire_add
	spinectl device add spine0 wire0
	spinectl install spine0 /usr/lib/spine/counter.bpf.o
	spine_check
	cat >>/etc/osnc/spined.conf <<-END
		restore: { devices = [ "spine0 wire0" ]; extensions = [ "spine0 /usr/lib/spine/counter.bpf.o" ]; };
	END
	# For the tenants of later jobs.
	sed -i 's|^\tdevice = true;|& traffic = [ "999: udp port 5000", "1000: udp port 5001" ];|' /etc/osnc/spined.conf
}

# spined starts by itself, and restores both as soon as the lower device exists.
job_after_reboot() {
	spine_wire_add
	wait_for 120 spinectl show spine0 counter || fail 'the extension was not restored'
	spine_check
}
