# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The record of an extension's call names the function, so that learn allows that one alone.

part_run() {
	local hand=build/default/tests/vm/spine/hand said
	insmod "$modules/spine.ko"
	mkdir -p /run/bpf && mount -t bpf bpf /run/bpf # hand pins a map there
	ip link add wire0 type veth peer name wire1
	ip link add spine0 link wire0 type spine
	activate 'domain tenant = extension owner=1000; type network = device, endpoint, remote;' 'permissive tenant any : *;'
	"$hand" install spine0 echo am0:relays own=7 remote=8 owner=1000
	recorded 'verdict:permitted,subject:extension name=echo*use-function*function:spine_send \[spine\]'
	grep 'subject":"extension' "$audit" | policyctl learn - >/run/learned.policy
	said=$(policyctl explain -p /run/learned.policy tenant 'function name=spine_send module=spine' use-function) || fail "$said"
	said=$(policyctl explain -p /run/learned.policy tenant 'function name=bpf_loop' use-function) && fail "$said"
	ip link delete spine0
}
