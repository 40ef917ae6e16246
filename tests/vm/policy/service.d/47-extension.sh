# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The record of an extension's call names the function, so that learn allows that one alone. A decision for
# every packet does not cost a rare one its record.

hand=build/default/tests/vm/spine/hand

flood_check() {
	local types='domain tenant = extension owner=1000; type network = device, endpoint, remote;' name entry entries=()
	activate "$types" 'allow system, tenant any : *;'
	sysctl -qw net.ipv6.conf.default.disable_ipv6=1
	for name in busy rare; do
		ip link add ${name}0 up type veth peer name ${name}1
		ip link set ${name}1 up
		ip link add $name link ${name}0 up type spine
		exec {entry}> >(exec $hand entry ${name}0 >/run/$name.entry)
		entries+=("$entry")
		wait_for 60 grep -qs attached /run/$name.entry || fail 'no entry program'
		$hand install $name $name delivers owner=1000 own=6 program=7 program=8 rate=16777216 burst=2000000000
	done
	activate "$types" 'allow tenant network : install; permissive tenant any : *;'
	# policyd is stopped, as on a machine whose CPUs the flood takes: the records wait in its socket
	# shellcheck disable=SC2016 # Perl's variables
	perl -e 'socket(my $socket, 17, 3, 0) or die $!; my $frame = "\xff" x 6 . "\2\0\0\0\0\1\x88\xb5" . "\0" x 50;
		kill STOP => $ARGV[2] or die $!;
		send($socket, $frame, 0, pack("S n i x12", 17, 0, $_)) for ($ARGV[0]) x 1500, $ARGV[1];
		kill CONT => $ARGV[2] or die $!' \
		"$(</sys/class/net/busy1/ifindex)" "$(</sys/class/net/rare1/ifindex)" "$daemon"
	recorded 'verdict:permitted,subject:extension name=rare*operation:deliver'
	for entry in "${entries[@]}"; do
		exec {entry}>&-
	done
}

part_run() {
	local said
	[[ -d /sys/module/spine ]] || insmod "$modules/spine.ko"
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
	flood_check
}
