# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The daemon reports "enforcing" only for what the kernel has refused. The first start is on a hardened host.

part_before_policy() {
	blinding=$(sysctl -n net.core.bpf_jit_harden)
	sysctl -qw kernel.kptr_restrict=2 net.core.bpf_jit_harden=2 kernel.unprivileged_bpf_disabled=1 \
		kernel.perf_event_paranoid=3
}

part_run() {
	local said
	activate 'type code = bytecode; type modules = module;' 'allow system code, modules : *;'
	said=$(policyctl status -j)
	[[ $said == *'"enforcing": true'*'"bytecode"'*'"module-import"'*'"module-autoload"'* ]] || fail "a load is not tried: $said"
	said=$(policyctl selftest) || fail "$said"
	[[ $said == *'enforced: bytecode'*'enforced: symbol'*'enforced: callback'*'enforced: receive-map'*'enforced: module-file'* ]] ||
		fail "$said"
	[[ $said == *'enforced: module-signature'* || ! -e /sys/module/module/parameters/sig_enforce ]] || fail "$said"
	! audit_has command:policyd || fail "the self-test is recorded: $(tail -n 3 "$audit")"
	sysctl -qw "net.core.bpf_jit_harden=$blinding"

	! sysctl -qw kernel.ftrace_enabled=0 2>/dev/null || fail 'root has stopped the LSM programs'
	expect 'ftrace' 1 "$(sysctl -n kernel.ftrace_enabled)"

	# The programs lose the address by which they name callees, until a later part restarts the daemon.
	expect 'clearing the variables' good "$(/run/attempt clear-map access.bss)"
	! policyctl selftest >/dev/null || fail 'the self-test passes although no symbol has a name'
	said=$(policyctl status)
	[[ $said == 'not fully enforcing'*'not enforced: symbol: a forbidden operation succeeded'*restart* ]] ||
		fail "$said"
	[[ $(metrics_read) == *'\npolicyd_selftest_failures 1'* ]] || fail 'no metric reports the failure'

	[[ $(policyctl load 2>&1) == *'warning: the policy is not fully enforced'* ]] || fail 'load does not warn'

	echo lockdown,yama >/run/lsm
	mount --bind /run/lsm /sys/kernel/security/lsm
	[[ $(policyctl status) == *'add lsm=lockdown,yama,bpf to the kernel command line'* ]] || fail "$(policyctl status)"
	umount /sys/kernel/security/lsm
	echo 0 >/run/ftrace
	mount --bind /run/ftrace /proc/sys/kernel/ftrace_enabled
	[[ $(policyctl status) == *'set kernel.ftrace_enabled=1'* ]] || fail "$(policyctl status)"
	umount /proc/sys/kernel/ftrace_enabled
}
