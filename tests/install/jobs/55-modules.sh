# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# A policy for kernel modules that admits those of DKMS by their signer, and a unit as a domain.

modules_check() {
	xzcat -f "$(modinfo -n nat64)" >"$TMPDIR/unsigned.ko"
	strip -g "$TMPDIR/unsigned.ko"
	[[ $(insmod "$TMPDIR/unsigned.ko" 2>&1 || true) == *'not permitted' ]] || fail 'an unsigned module is not refused'
	! systemd-run -q --wait --collect -u confined modprobe dummy || fail 'the unit has the rights of root'
	systemd-run -q --wait -u other modprobe dummy
	policyctl audit verify
}

job_first_boot() {
	sed -i '/^domain system/i domain confined = process unit="confined.service";' /etc/osnc/access.policy
	cat >>/etc/osnc/access.policy <<-'END'
		type approved = module signed=yes, module signer="/var/lib/dkms/mok.pub";
		audit system approved : load-module;
	END
	policyctl load
	modules_check
	echo 'allow tenant;' >>/etc/osnc/access.policy
}

# The policy file is broken by now, so the last good copy has decided this whole boot.
job_after_reboot() {
	local name
	[[ $(policyctl status) == enforcing*'policy refused'* ]] || fail "$(policyctl status)"
	for name in nat64 spine; do
		grep "\"allowed\".*load-module.*name=..$name" /var/log/osnc/audit || fail "$name was not loaded under the policy"
	done
	modules_check
}
