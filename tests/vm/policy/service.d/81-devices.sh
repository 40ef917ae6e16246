# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# An attachment is decided by the name of its device, and root's first one to a spine device succeeds.

part_run() {
	local way said types='type uplink = device name="up?"|lo; type network = device;'
	ip link add up0 index 1000 type veth peer name uplift
	# The search for up0 passes this device first, so it needs a second call of its callback.
	ip link add decoy index 1256 type veth peer name decoy-end
	activate "$types" 'allow system network : *;'
	for way in link attach; do
		expect "$way to a banned device" EPERM "$(/run/attempt $way up0)"
		expect "$way to another" good "$(/run/attempt $way uplift)"
	done
	recorded 'verdict:refused*operation:attach,object:device name=up0,*device:up0'
	expect 'a message without an index' EPERM "$(/run/attempt attach-named up0)"
	activate 'type open = device name=a; type shut = device name=up0; type network = device;' 'allow system open, network : *;'
	expect 'the same if the banned type is not the first' EPERM "$(/run/attempt attach-named up0)"
	activate "$types" 'allow system uplink : *;'
	expect 'an allowed device that is not first in its bucket' good "$(/run/attempt link up0)"
	activate "$types" 'allow system network : *;'
	policyctl revoke system 'device name=uplift' detach >/dev/null
	expect 'a revoked device' EPERM "$(/run/attempt attach uplift)"

	# as release 0.3.0 learned it
	activate 'type network = device name!="*";' 'allow system network : attach, detach;'
	expect 'a rule for the nameless device' good "$(/run/attempt attach uplift)"
	expect 'a message without an index' good "$(/run/attempt attach-named up0)"

	[[ -d /sys/module/spine ]] || insmod "$modules/spine.ko"
	# The program has a function, which the JIT hashes too.
	activate 'domain own = extension; type network = device, bytecode;' 'allow system, own network, bpf : *;'
	ip link add first link up0 type spine
	ip link set first xdpdrv object build/bpf/tests/vm/xdp/lists.bpf.o section xdp 2>/run/said ||
		fail "$(cat /run/said)"

	# A spine device does not lead around a ban on its lower device.
	ip link add second link uplift type spine
	ip link add third link decoy type spine
	activate 'domain own = extension; type shut = device name=uplift; type network = device, bytecode;' \
		'allow system, own network, bpf : *;'
	for way in link attach; do
		expect "$way above a banned device" EPERM "$(/run/attempt $way second)"
		expect "$way above another" good "$(/run/attempt $way third)"
	done
	recorded 'verdict:refused*operation:attach,object:device name=uplift,*device:uplift'

	# policyd has its links open. The kernel would release an unpinned one within a moment.
	rm /sys/fs/bpf/osnc/link_on_netlink
	sleep 1
	expect 'a banned device after the loss of a pin' EPERM "$(/run/attempt attach uplift)"

	# spine.ko knows the helpers of an extension by their names, too
	mountpoint -q /run/bpf || mount --mkdir -t bpf bpf /run/bpf
	types='domain own = extension; type network = device; type lookup = function name=bpf_map_lookup_elem;'
	activate "$types" 'allow system, own network, bpf : *; allow system lookup : *;'
	! build/default/tests/vm/spine/hand install first counter remember 2>/run/said || fail 'a banned helper is installed'
	recorded 'verdict:refused,subject:extension name=counter*function:bpf_map_lookup_elem'
	# The only call of this one is a lookup in an array, which the verifier inlines.
	! build/default/tests/vm/spine/hand install first inlined recall 2>/run/said || fail 'an inlined helper is installed'
	recorded 'verdict:refused,subject:extension name=inlined*function:bpf_map_lookup_elem'
	activate "$types" 'allow system, own network, bpf, lookup : *;'
	build/default/tests/vm/spine/hand install first counter remember
	build/default/tests/vm/spine/hand install first inlined recall
	said=$(policyctl status -j)
	[[ $said == *'"enforcing": true'*'"extension"'*'"extension-symbol"'*'"extension-helper"'* ]] || fail "$said"
	ip link delete up0
}
