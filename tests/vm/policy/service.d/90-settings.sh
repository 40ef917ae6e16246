# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# Unusable settings and an audit file that cannot be opened do not keep the daemon from enforcing.

settings=/etc/osnc/policyd.conf

# status_is PATTERN: the daemon enforces, and its status matches
status_is() {
	# shellcheck disable=SC2053 # a pattern
	[[ $(policyctl status) == enforcing*$1* ]]
}

# restart_with SETTINGS
restart_with() {
	policyd_stop
	echo "$1" >$settings
	policyd_run
}

part_before_policy() {
	! build/default/bin/policyd --set policy=/none --set enforcement.identifiers=256 2>/run/said ||
		fail 'a start without any policy succeeds'
	grep -q /none /run/said || fail "$(cat /run/said)"
	expect 'the pins of a failed first start' '' "$(ls /sys/fs/bpf/osnc)"
}

part_run() {
	local key=/var/lib/osnc/audit.key
	activate ''
	restart_with 'audit = { keep = 7; };'
	restart_with 'audit = { kep = 7; };'
	status_is "settings refused: $settings:1:*kep*last good settings are active" || fail "$(policyctl status)"
	[[ $(metrics_read) == *'\npolicyd_settings_error 1'* ]] || fail 'no metric reports the settings'
	! policyd --check 2>/dev/null || fail '--check accepts the invalid file'
	echo 'audit = { keep = 7; };' >$settings
	kill -HUP "$daemon"
	wait_for 200 eval '! status_is "settings refused"' || fail 'the error outlives the fix'

	restart_with 'enforcement = { pins = "/proc/none"; };'
	status_is 'settings refused: *the start failed' || fail "$(policyctl status)"
	grep -q 'keep = 7' /var/lib/osnc/last-good.conf || fail 'settings that failed have replaced the good ones'

	# A link is replaced in one step. If the key were missing for a moment, the daemon would generate another.
	mv $key $key.aside
	ln -s /run $key
	restart_with ''
	status_is "cannot write the audit file: $key" || fail "$(policyctl status)"
	mv -T $key.aside $key
	wait_for 200 eval '! status_is "audit file"' || fail 'the audit file is not opened again'
	recorded event:audit_gap

	mv "${audit%/*}" /var/log/aside
	wait_for 200 test -s "$audit" || fail 'the audit directory is not made again'
	mv /var/log/aside/audit "$audit.1"

	policyd_stop
	echo 'policy = "/none"; enforcement = { load = false; };' >$settings
	! timeout 60 policyd 2>/run/said || fail 'a start without its policy succeeds'
	! grep 'last good' /run/said || fail 'the last good settings override enforcement.load'
	: >$settings
	policyd_run

	restart_with 'last_good_policy = ""; saved_policy = "";'
	cp "$policy" /run/unsaved.policy
	[[ $(policyctl load /run/unsaved.policy 2>&1) == *"a restart of policyd will activate $policy again"* ]] ||
		fail 'no warning of a policy that is not saved'
	[[ ! -e /var/lib/osnc/last-good.conf ]] || fail 'the copy outlives its setting'
	policyd_stop
	rm $settings
	policyd_start build/default/bin/policyd
}
