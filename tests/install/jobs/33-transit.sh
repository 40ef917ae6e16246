# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The shipped nat64.conf behind the firewall of nftables.service, on the network of the previous job; and a MAP-T edge.

# The IPv4 host cannot answer the pool4, so a reply proves that the unit has masqueraded it.
transit_check() {
	printf '%s\n' 'address add 198.51.100.3/24 dev eth0' 'route add blackhole 198.19.64.0/18' | ip -n host4 -batch -
	wait_for 120 ip netns exec host6 ping -q -c 1 -W 5 2001:db8:65::198.51.100.2 ||
		fail "no ping in transit mode: $(nat64ctl stats office; nat64ctl check)"
	! ip netns exec host6 ping -q -c 1 -W 3 2001:db8:65::198.51.100.3 || fail 'a ping bypasses the IPv4 firewall'
	nft list chain ip office forward | grep 'counter packets [1-9]' || fail 'the IPv4 firewall has seen no packet'
}

# The option has the rule 2001:db8::/40, 192.0.2.0/24 with 16 EA bits, and the relay 2001:db8:ffff::/64.
edge_check() {
	unshare --net bash -euo pipefail <<-'END'
		ip link set lo up
		nat64ctl edge up map0 0059000d001018c00002002820010db800005b00094020010db8ffff0000 2001:db8:12:3400::/56
		nft list ruleset | grep 'snat to 192.0.2.18:'
		nat64ctl edge down map0
	END
}

job_first_boot() {
	cat >>/etc/nftables.conf <<-'END'
		table ip office {
			chain forward {
				type filter hook forward priority filter
				ip daddr 198.51.100.3 counter drop
			}
		}
	END
	systemctl enable nftables
	systemctl restart nftables
	# The well-known prefix does not reach addresses for documentation.
	sed 's/ lan / office /; s/64:ff9b::/2001:db8:65::/' /usr/share/osnc/nat64.conf >>/etc/nat64.conf
	systemctl reload nat64
	transit_check
	for action in reload restart; do
		systemctl "$action" nftables
		wait_for 120 nft list table ip nat64-implicit || fail "no masquerading after a $action of the firewall"
		[[ $(nat64ctl stats office) == *packets_64* ]] || fail "a $action of the firewall has recreated the instance"
	done
	edge_check
}

job_after_reboot() {
	transit_check
}
