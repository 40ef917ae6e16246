# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # shared with `scenario` and `road.sh`
# The headline rows: 4000 IPv4 peers in random order, with and without session synchronization. Sourced by `scenario`.
set -euo pipefail

single64=("${nat64[@]}") single46=("${nat46[@]}")
nat64=("${many_nat64[@]}") nat46=("${many_nat46[@]}")
r ip route add 198.18.0.0/15 via 198.51.100.2

task_nanoseconds() {
	{ cat /proc/[0-9]*/schedstat 2>/dev/null || true; } | awk '{ sum += $1 } END { printf "%.0f\n", sum }'
}

# background NAME: the share of the CPU that daemons and kernel threads use while every flow stays active. The median
# of short rounds would miss that periodic work.
background() {
	local busy begin round
	busy=$(task_nanoseconds) begin=$EPOCHREALTIME
	for round in 1 2 3 4; do
		r "$writer" in0 "$mac" "${nat64[@]}" 64 "$many" "$many" each=64 "peers=$many" order=sweep rounds=1 >/dev/null
		sleep 16
	done
	echo "background_$1 $(awk "BEGIN { print ($(task_nanoseconds) - $busy) / 1e9 / ($EPOCHREALTIME - $begin) }")"
}

extra=("peers=$many")
way forward4_peers "${many4[@]}" 64 "$many"
way forward6_peers "${many6[@]}" 64 "$many"
load configuration
translated siit64_peers lab 64 "${many64[@]}" 64 "$many"
translated siit46_peers lab 46 "${many46[@]}" 64 "$many"
stateful @_peers 64 "$many" "peers=$many"
background peers
unload

# The standby runs in the same machine, so its work counts too.
ip netns add standby
ip link add sync0 netns router up type veth peer name sync1 netns standby
ip -n standby link set sync1 up
ip -n router address add 100.64.0.1/30 dev sync0
ip -n standby address add 100.64.0.2/30 dev sync1
load configuration failover=first
configuration failover=second | ip netns exec standby "$nat64ctl" load -
(umask 077 && od -An -N32 -tx1 /dev/urandom >/run/sync.key)
daemons=()
for name in router standby; do
	ip netns exec $name "$nat64ctl" sync --key /run/sync.key --socket /run/$name.sock nat 100.64.0.1:6464 >&2 &
	daemons+=($!)
done
until r "$nat64ctl" sync --socket /run/router.sock --status nat >/dev/null 2>&1; do sleep 1; done
stateful @_synced 64 "$many" "peers=$many"
background synced
r "$nat64ctl" sync --socket /run/router.sock --status nat >&2 || true
replicas=$(ip netns exec standby "$nat64ctl" session list nat | wc -l)
((replicas == many)) || { echo "the standby has $replicas of $many sessions" >&2; exit 1; }
kill "${daemons[@]}"
wait "${daemons[@]}"
ip -n router link del sync0
ip netns del standby
unload

extra=() nat64=("${single64[@]}") nat46=("${single46[@]}")
r ip route del 198.18.0.0/15

jool_run() {
	LD_LIBRARY_PATH=$peers/root/usr/lib/x86_64-linux-gnu r "$peers/root/usr/bin/$1" "${@:2}"
}

# Jool enables defragmentation in the namespace, so `scenario` calls this after the translator's own rows.
headline_jool() {
	local nat64=("${many_nat64[@]}") nat46=("${many_nat46[@]}") extra=("peers=$many")
	[[ -e $peers/jool.ko ]] || return 0
	r ip route add 198.18.0.0/15 via 198.51.100.2
	modprobe -a x_tables nf_defrag_ipv4 nf_defrag_ipv6 nf_conntrack
	insmod "$peers/jool_common.ko"
	insmod "$peers/jool_siit.ko"
	jool_run jool_siit instance add --netfilter --pool6 2001:db8:64::/96
	jool_run jool_siit eamt add 192.0.2.8/32 2001:db8:2::2/128
	jool_run jool_siit eamt add 192.0.2.9/32 2001:db8:1::9/128
	sleep 30
	way jool_siit64_peers "${many64[@]}" 64 "$many"
	way jool_siit46_peers "${many46[@]}" 64 "$many"
	jool_run jool_siit instance flush
	rmmod jool_siit
	insmod "$peers/jool.ko"
	jool_run jool instance add --netfilter --pool6 2001:db8:46::/96
	jool_run jool pool4 add --udp 192.0.2.64/32 1024-65535
	sleep 30
	r "$writer" in0 "$mac" "${nat64[@]}" 64 "$many" 0 each=64 "peers=$many" learn=/run/flows out=out0
	extra=(each=64 "peers=$many")
	way jool_stateful64_peers "${nat64[@]}" 64 "$many"
	extra=(back=/run/flows "peers=$many")
	way jool_stateful46_peers "${nat46[@]}" 64 "$many"
	jool_run jool instance flush
	rmmod jool jool_common
}
