# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The daemon names the mode of lockdown in which it cannot start, and the policy stays enforced. This part comes last.

part_run() {
	activate 'domain barred = process exe="/run/attempt";'
	creates EPERM /run/attempt
	echo confidentiality >/sys/kernel/security/lockdown
	policyd_stop
	! policyd 2>/run/said || fail 'the daemon has started'
	grep -q 'boot with lockdown=integrity' /run/said || fail "$(cat /run/said)"
	creates EPERM /run/attempt
}
