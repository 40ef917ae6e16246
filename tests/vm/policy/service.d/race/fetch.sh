# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
# A program has an ID before the policy refuses it.

admissions_are_empty() { [[ $(bpftool -j map dump pinned /sys/fs/bpf/osnc/map_admissions) == '[]' ]]; }

part_run() {
	local matcher results=()
	for matcher in 'function name=bpf_get_prandom_u32|bpf_user_rnd_u32' bytecode; do
		activate "type banned = $matcher;" 'deny system banned : *;'
		expect "a load with a banned $matcher" EPERM "$(/run/attempt call 7)"
		results+=("$(/run/attempt fetch 500)")
	done
	expect 'programs that are refused for a function and for their bytecode' 'ENOENT ENOENT' "${results[*]}"
	activate 'type code = bytecode;' 'allow system code : load;'
	expect 'an allowed program' good "$(/run/attempt fetch 200)"
	activate ''
	expect 'without a matcher of bytecode' good "$(/run/attempt fetch 200)"
	wait_for 60 admissions_are_empty || fail 'entries of map_admissions outlive their programs'
}
