# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For the scenarios of transit mode. In the network of lab.sh, client is a LAN of both families with a printer, and
# server is two providers that check sources.
#
#	client --- n6         n4 --- server
#	              nat            203.0.113.5
#	guest --- wifi        lte ---'
set -euo pipefail
# shellcheck source=tests/vm/nat64/lab.sh
. tests/vm/nat64/lab.sh

namespace guest
ip -n nat -batch - <<END
link add wifi up type veth peer name eth0 netns guest
link add lte up type veth peer name s5 netns server
link set n6 address 02:00:00:00:00:01
address add 192.168.1.1/24 dev n6
address add 192.168.2.1/24 dev wifi
address add 2001:db8:2::1/64 dev wifi nodad
address add 192.0.2.1/24 dev lte
route add default via $server4 metric 1
route add default via 192.0.2.2 metric 2
route add $pool6/96 dev n4
END
ip -n client -batch - <<END
link set c6 address 02:00:00:00:00:02
address add 192.168.1.2/24 dev c6
address add 192.168.1.50/24 dev c6
route add default via 192.168.1.1
END
ip -n guest -batch - <<END
link set eth0 up
address add 192.168.2.2/24 dev eth0
address add 2001:db8:2::2/64 dev eth0 nodad
route add default via 192.168.2.1
route add ::/0 via 2001:db8:2::1
END
ip -n server -batch - <<END
link set s5 up
address add 192.0.2.2/24 dev s5
address add 203.0.113.5/32 dev lo
route del default
END
in_ns server sysctl -qw net.ipv4.conf.all.rp_filter=1
in_ns nat sysctl -qw net.ipv4.conf.n6.rp_filter=1 net.ipv4.icmp_ratelimit=0 net.ipv6.icmp.ratelimit=0
