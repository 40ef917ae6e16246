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
	systemctl restart spined
	extension_install unchecked 999
	spinectl remove spine0 unchecked
	cp /usr/share/osnc/policies/dte.policy /etc/osnc/access.policy
	systemctl start policyd
	policy_check refused1
}

job_after_reboot() {
	policy_check refused2
}
