# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The translator's other units on the network of the previous job, MAP-T, and the package's removal.

# The CLAT has an address of its own, so its ping is a new session. There is one systemd, hence the drop-in.
clat_ping() {
	mkdir /run/systemd/system/nat64-clat@eth0.service.d
	printf '%s\n' '[Service]' NetworkNamespacePath=/run/netns/host6 Environment=OPTIONS=--prefix=2001:db8:64::/96 \
		>/run/systemd/system/nat64-clat@eth0.service.d/host.conf
	systemctl daemon-reload
	systemctl start nat64-clat@eth0
	wait_for 120 ip netns exec host6 sh -c 'sleep 1; ping -q -c 1 -W 5 198.51.100.2' || fail 'no ping through the CLAT'
}

# Waits for an IPFIX message with the destination of a ping.
ipfix_collect() {
	timeout 120 python3 - <<'END'
import socket, subprocess
collector = socket.socket(type=socket.SOCK_DGRAM)
collector.bind(("127.0.0.1", 4739))
subprocess.run("ip netns exec host6 ping -q -c 1 2001:db8:64::198.51.100.2".split(), check=True)
while socket.inet_aton("198.51.100.2") not in collector.recv(65536):
	pass
END
}

# The records of an earlier boot do not count.
block_is_logged() {
	local boot
	boot=$(date -u -d "@$(sed -n 's/^btime //p' /proc/stat)" +%FT%T)
	awk -v boot="$boot" '$1 >= boot' /var/lib/nat64-log/*.log | grep '2001:db8:1::/64 192.0.2.1'
}

services_check() {
	clat_ping
	ipfix_collect
	wait_for 120 block_is_logged
	nat64ctl map lookup relay 198.18.0.18#1232 | grep 2001:db8:112:3400::/56
}

job_first_boot() {
	unshare --net nat64ctl load /usr/share/osnc/nat64.conf
	printf '%s\n' 'instance relay pool6=2001:db8:ffff::/64' 'map relay 2001:db8:100::/40 198.18.0.0/24 16' >>/etc/nat64.conf
	systemctl reload nat64
	printf '%s\n' COLLECTOR=127.0.0.1:4739 OPTIONS=--sessions >/etc/default/nat64-ipfix
	systemctl enable --now nat64-log nat64-ipfix
	services_check
}

job_after_reboot() {
	services_check

	echo "== upgrade and removal (after $SECONDS s)"
	dpkg --install osnc-nat64_*.deb
	cp /usr/sbin/nat64ctl "$TMPDIR"
	nat64ctl instance list | grep '^lan ' || fail 'an upgrade stops the translator'
	expect 'units after an upgrade' active "$(systemctl is-active nat64-{log,ipfix,clat@eth0} | uniq)"
	dpkg --remove osnc-nat64
	expect 'instances after the removal' '' "$("$TMPDIR/nat64ctl" instance list)"
	! pgrep -a nat64ctl || fail 'a service outlives its package'
}
