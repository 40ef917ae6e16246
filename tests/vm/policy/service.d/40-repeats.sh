# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# A decision has one record and a count, so a program that polls costs no other record.

# poll COUNT: that many calls of bpf(BPF_MAP_GET_NEXT_ID), then one of bpf(BPF_PROG_GET_NEXT_ID)
poll() {
	# shellcheck disable=SC2016 # Perl's variables
	/run/poller -e 'my $attr = "\0" x 16; syscall(321, 12, $attr, 16) for 1 .. $ARGV[0]; syscall(321, 11, $attr, 16)' "$1"
}

# repeats_check VERDICT RULE
repeats_check() {
	activate 'domain poller = process exe="/run/poller";' "$2"
	poll 20000
	recorded "event:decision,verdict:$1*/run/poller*prog_get_next_id"
	policyctl load >/dev/null
	recorded "event:repeated,verdict:$1*/run/poller*map_get_next_id*count:19999,"
	expect "$1 records" 3 "$(grep -c "$1.*/run/poller" "$audit")"
	expect 'lost records' 'lost       0' "$(policyctl status | grep ^lost)"
}

# The count of a decision must not hide it from a follower, or from a file that was emptied for a new run.
readers_check() {
	local follower
	poll 1
	policyctl audit follow >/run/followed &
	follower=$!
	wait_for 30 poll_is_followed || fail 'a follower sees no decision that has a record'
	kill $follower
	wait $follower || true
	: >"$audit"
	poll 1
	recorded 'verdict:allowed*/run/poller*prog_get_next_id'
}

poll_is_followed() {
	poll 1
	grep -q '"decision".*/run/poller' /run/followed
}

part_run() {
	cp /usr/bin/perl /run/poller
	repeats_check permitted 'permissive poller bpf : *;'
	repeats_check refused ''
	repeats_check allowed 'allow poller bpf : *; audit poller bpf : *;'
	readers_check
}
