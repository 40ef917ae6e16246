# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The router's side of the site, in the VM. eth0 is the IPv4 uplink, eth1 the IPv6 network, eth2 the agent's link.
set -euo pipefail
tenant=guard
tenant_uid=2500
modules=/lib/modules/$(</proc/sys/kernel/osrelease)/updates
policy=/etc/osnc/access.policy

show() {
	echo "router# $*"
	"$@"
}

as_tenant() { setpriv --reuid $tenant_uid --regid spine --clear-groups "$@"; }

daemon_is_ready() {
	case $1 in
	policyd) [[ $(policyctl status -j) == *'"extensions": true'* ]] ;;
	spined) spinectl status ;;
	esac
} >/dev/null 2>&1

# Its log joins the router's.
daemon_start() {
	"$1" </dev/null >/run/osnc/err 2>&1 &
	echo $! >"/run/$1.pid"
	until "${2:-daemon_is_ready}" "$1"; do
		kill -0 $! || return
		sleep 0.5
	done
}

daemon_restart() {
	local pid
	read -r pid <"/run/$1.pid"
	[[ ! -e /proc/$pid/exe ]] || kill "$pid" || return
	while [[ -e /proc/$pid/exe ]]; do sleep 0.2; done
	daemon_start "$1"
}

policy_is_enforced() { policyctl status >/dev/null 2>&1; }
digest() { policyctl inspect "$modules/$1.ko" 2>/dev/null | sed -n 's/^digest: //p' || true; }

# files_install SITE-DIRECTORY
files_install() {
	cd "$1/prefix"
	cp -r --parents etc/osnc usr/sbin/{policyd,spined,spinectl,nat64ctl} usr/bin/policyctl usr/lib/spine usr/share/osnc /
	install -D -m 644 -t "$modules" lib/modules/*/updates/*
	# Instead of depmod, which is slow under emulation. policyd finds the files of loaded modules there.
	printf 'updates/%s.ko:\n' nat64 spine osnc_wait >>"${modules%/*}/modules.dep"
	cp "$1/router/guessers.bpf.o" /usr/local/lib/
	cd /
	rm -rf /var/log/osnc /var/lib/osnc
	mkdir -p /var/log/osnc /var/lib/osnc /run/spined
	# First, in case this machine has such names or numbers.
	sed -i "1i $tenant:x:$tenant_uid:$tenant_uid::/:/bin/bash" /etc/passwd
	sed -i "1i spine:x:$tenant_uid:$tenant" /etc/group
}

network_start() {
	modprobe virtio_net
	ip -batch - <<-END
	address add 198.51.100.1/24 dev eth0
	address add 2001:db8:1::1/64 dev eth1 nodad
	address add 10.64.0.2/30 dev eth2
	link set eth0 up
	link set eth1 up
	link set eth2 up
	route add default via 198.51.100.2
	END
}

policy_start() {
	sed "s/@NAT64@/$(digest nat64)/; s/@SPINE@/$(digest spine)/; s/@WAIT@/$(digest osnc_wait)/; s/@UID@/$tenant_uid/g" \
		"${BASH_SOURCE[0]%/*}/router.policy" >$policy
	show insmod "$modules/osnc_wait.ko"
	echo 'router# policyd &'
	daemon_start policyd policy_is_enforced
}

translator_start() {
	show insmod "$modules/nat64.ko"
	show sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
	show sysctl -qw net.nat64.default.lowest_ipv6_mtu=1500
	show nat64ctl instance add site pool6=2001:db8:64::/96
	show nat64ctl eamt add site 192.0.2.0/28 2001:db8:1::10/124
}

extension_start() {
	local ports
	printf -v ports 'tcp dst 192.0.2.0/28 port %s, ' 110 143 443 465 587 993 995 4190
	cat >>/etc/osnc/spined.conf <<-END
	control.group = "spine";
	tenant.traffic = [ "$tenant: ${ports%, }" ];
	END
	show insmod "$modules/spine.ko"
	echo 'router# spined &'
	daemon_start spined
	show spinectl device add spine0 eth0
	show as_tenant spinectl install spine0 /usr/local/lib/guessers.bpf.o
}

# The digest of a program depends on the kernel and the loader, so the policy learns it from the first load.
bytecode_pin() {
	echo "router# policyctl learn --policy $policy"
	until grep -q '"operation":"install"' /var/log/osnc/audit; do sleep 0.2; done
	policyctl learn --policy $policy >$policy.new
	mv $policy.new $policy
	show policyctl load
}

# router_boot SITE-DIRECTORY: returns after router_halt
router_boot() {
	files_install "$1"
	network_start
	policy_start
	translator_start
	extension_start
	bytecode_pin
	mkfifo /run/halt
	python3 -IS "${BASH_SOURCE[0]%/*}/agent.py" --serve &
	read -r </run/halt
}

router_halt() { (sleep 1 && echo >/run/halt) & }
