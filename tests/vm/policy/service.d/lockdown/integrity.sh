# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The daemon starts and passes its self-test in lockdown, which lasts for the parts after this one.

part_run() {
	local said
	insmod "$modules/spine.ko"
	tests/vm/lockdown
	policyd_stop
	policyd_run
	said=$(policyctl selftest) || fail "$said"
	[[ $said == *'enforced: module-import'*'enforced: module-autoload'*'enforced: extension-helper'* ]] || fail "$said"
}
