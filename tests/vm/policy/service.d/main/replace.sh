# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# A policy that withholds an extension's maps from spined does not make a replacement empty them.

part_run() {
	local said spined types='domain own = extension; type network = device;' rule='allow system, own any : *;'
	local lists=build/bpf/tests/vm/xdp/lists.bpf.o spinectl=build/default/bin/spinectl
	local lru=build/bpf/tests/vm/xdp/lru-290.bpf.o
	[[ -d /sys/module/spine ]] || insmod "$modules/spine.ko"
	activate "$types" "$rule"
	ip link add listed0 type veth peer name listed1
	ip link add listed link listed0 type spine
	build/default/bin/spined --set load_time=1h 2>/run/spined.log &
	spined=$!
	wait_for 60 $spinectl status >/dev/null 2>&1 || fail "$(cat /run/spined.log)"
	$spinectl install listed $lists
	$spinectl map set listed lists firewall_rules_deny 192.0.2.1 1
	$spinectl install listed $lru --name lender
	activate "$types" "$rule deny system system : write-map;"
	said=$($spinectl map list listed lists 2>&1) || fail "$said"
	[[ $said == *'maps are missing: the access policy'* ]] || fail "map list: $said"
	said=$($spinectl map dump listed lists firewall_rules_deny 2>&1) && fail "a withheld map is read: $said"
	[[ $said == *'map firewall_rules_deny: '*'the access policy forbids'* ]] || fail "$said"
	said=$($spinectl install listed $lru --name borrower map:seen=lender 2>&1) && fail "a withheld map is lent: $said"
	[[ $said == *'maps of extension lender: the access policy forbids'* ]] || fail "$said"
	said=$($spinectl replace listed lists $lists 2>&1) && fail "the list is lost: $said"
	[[ $said == *'cannot open all maps'*--discard-maps* ]] || fail "$said"
	said=$($spinectl replace listed lists $lists --discard-maps 2>&1) || fail "$said"
	[[ $said == *'the entries of some maps are not kept'* ]] || fail "$said"
	$spinectl remove listed lists
	grep -q 'if it is a router, it gets no routes.*lender.*access policy' /run/spined.log || fail "$(cat /run/spined.log)"
	ip link delete listed0
	end_process $spined
}
