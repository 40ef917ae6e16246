# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The last good policy survives a restart with an invalid policy file and a damaged saved one. So does a loaded policy.

part_run() {
	local said copy=/var/lib/osnc/last-good.policy
	activate 'domain barred = process exe="/run/fallback/barred";'
	ln -f $copy $copy.before
	policyctl load >/dev/null
	[[ $copy -ef $copy.before ]] || fail 'an unchanged policy is written again'
	policyd_stop
	echo 'allow barred bpf load;' >>"$policy"
	echo damaged >/run/osnc/saved.policy
	policyd_start build/default/bin/policyd
	said=$(policyctl status)
	[[ $said == *"policy $policy,"*"policy refused: $policy:"*'last good policy is active'* ]] || fail "$said"
	install -D /run/attempt /run/fallback/new
	install -D /run/attempt /run/fallback/barred
	creates good /run/fallback/new
	creates EPERM /run/fallback/barred
	activate ''
	[[ $(policyctl status) != *'policy refused'* ]] || fail 'the error outlives the fix'

	policy=/run/trial.policy policy_write 'domain barred = process exe="/run/fallback/barred";'
	policyctl load /run/trial.policy >/dev/null 2>&1
	policyd_stop
	policyd_start build/default/bin/policyd
	creates EPERM /run/fallback/barred
	echo 'allow;' >>"$policy"
	! policyctl load 2>/dev/null || fail 'an invalid policy is loaded'
	[[ $(policyctl status) == *'policy /run/trial.policy,'*'the policy above stays active'* ]] || fail "$(policyctl status)"
	activate ''
}
