# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The self-test under the previous job's policy, and policyd-required.service in a real boot.

selftest_check() {
	expect "policyd's state" 'self-test passed' "$(systemctl show -P StatusText policyd)"
}

job_first_boot() {
	selftest_check
	expect 'the packaged state of policyd-required' disabled "$(systemctl is-enabled policyd-required || true)"
	policyctl selftest
	# The emergency shell would report nothing, so the job reads the status after the boot instead.
	mkdir /etc/systemd/system/policyd-required.service.d
	printf '%s\n' '[Service]' 'SuccessExitStatus=1 2 3' >/etc/systemd/system/policyd-required.service.d/test.conf
	systemctl enable policyd-required
}

job_after_reboot() {
	local passed unit
	selftest_check
	systemctl is-active policyd-required
	[[ $(systemctl show -P ExecMainStatus policyd-required) == 0 ]] || fail "$(journalctl -b -u 'policyd*')"
	passed=$(systemctl show -P ExecMainExitTimestampMonotonic policyd-required)
	for unit in spined sysinit.target network-pre.target; do
		(($(systemctl show -P InactiveExitTimestampMonotonic "$unit") >= passed)) || fail "$unit precedes the self-test"
	done
}
