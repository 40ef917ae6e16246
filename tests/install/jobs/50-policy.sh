# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The shipped example policy refuses an extension whose owner is in no domain. Uses the device of the SPINE job.

# extension_install NAME OWNER
extension_install() {
	spinectl install spine0 /usr/lib/spine/counter.bpf.o --name "$1" --owner "$2"
}

# policy_check NAME
policy_check() {
	extension_install allowed 1000
	! extension_install "$1" 999 || fail 'the policy refuses nothing'
	wait_for 120 grep -q "$1" /var/log/osnc/audit || fail 'the refusal is not audited'
}

job_first_boot() {
	! systemctl -q is-active policyd || fail 'the package starts enforcement by itself'
	sed -i 's|^\tconfine = true;|& traffic = [ "999: udp port 5000", "1000: udp port 5001" ];|' /etc/osnc/spined.conf
	systemctl restart spined
	extension_install unchecked 999
	spinectl remove spine0 unchecked
	cp /usr/share/osnc/policies/dte.policy /etc/osnc/access.policy
	systemctl start policyd
	policy_check refused1
	echo 'allow tenant;' >>/etc/osnc/access.policy
}

# The policy file is broken by now, so the last good copy decides.
job_after_reboot() {
	[[ $(policyctl status) == enforcing*'policy refused'* ]] || fail "$(policyctl status)"
	policy_check refused2
}
