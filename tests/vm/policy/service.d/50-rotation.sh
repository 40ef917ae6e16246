# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The daemon follows a renamed audit file, and starts in spite of a damaged one.

part_run() {
	local first
	first=$(policyctl audit verify -j | grep -o '"first": [0-9]*,')
	mv "$audit" "$audit.1"
	kill -HUP "$daemon"
	wait_for 200 test -s "$audit" || fail 'the records go on into the renamed file'
	recorded 'event:continued*cause:rotated'
	[[ $(policyctl audit verify -j) == *"$first"*'"files": 2'* ]] || fail "$(policyctl audit verify -j)"
	policyd_stop
	truncate -s +100000 "$audit"
	policyd_start build/default/bin/policyd
	recorded "event:audit_damaged,file:$audit.damaged-"
}
