# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# For scenarios that run an installed policyd in the VM.
# shellcheck source=tests/lib/test.sh
. tests/lib/test.sh

audit=/var/log/osnc/audit
mkdir -p /etc/osnc
install -t /usr/bin build/default/bin/policyctl

# policyd_start BINARY [ARGUMENT...]: installs it as an upgrade would, and sets $daemon
policyd_start() {
	install "$1" /usr/sbin/policyd.new
	mv /usr/sbin/policyd.new /usr/sbin/policyd
	policyd_run --set log_level=debug "${@:2}"
}

# policyd_run [OPTION...]
policyd_run() {
	rm -f /run/osnc/policyd
	policyd "$@" 2>>/run/policyd.log &
	daemon=$!
	until [[ -S /run/osnc/policyd ]] && policyctl status >/dev/null; do
		[[ -d /proc/$daemon ]] || fail "policyd ended: $(tail -n 20 /run/policyd.log)"
		read -r -t 0.3 <>/run/osnc/wait || true # starting sleep(1) would take the emulated CPU from policyd
	done
}

# policyd_stop: the policy must allow control on the manager
policyd_stop() {
	wait_for 200 kill "$daemon" 2>/dev/null
	wait "$daemon"
}

# recorded PATTERN: waits for an audit record; quotes and backslashes are left out of the comparison
recorded() {
	wait_for 200 audit_has "$1" || fail "no record matches '$1': $(tail -n 8 $audit)"
}

# audit_has PATTERN: only * is special in it
audit_has() {
	local literal=${1//./\\.}
	grep -q -e "${literal//\*/.*}" < <(tr -d '\\"' <$audit)
}
