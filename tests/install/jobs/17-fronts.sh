# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The fronts of the installed mail node, inside the unit's sandbox.

# front_pid NAME
front_pid() {
	porcupinectl status | sed -n "s/.*\b$1: PID \([1-9][0-9]*\), no-new-privileges, seccomp, landlock.*/\1/p"
}

# front_runs NAME FORMER-PID
front_runs() {
	[[ $(front_pid "$1") =~ ^[0-9]+$ && $(front_pid "$1") != "$2" ]]
}

fronts_check() {
	local name pid
	for name in "$@"; do
		pid=$(front_pid "$name")
		[[ -n $pid ]] || fail "$name is not confined: $(porcupinectl status)"
		grep -qP '^CapPrm:\t0+$' "/proc/$pid/status" || fail "$name has a capability"
	done
	! journalctl -q -o cat --grep 'a front has (died|exceeded)' | grep -v why=SIGKILL || fail 'a front has failed'
}

# front_replace NAME
front_replace() {
	local pid
	pid=$(front_pid "$1")
	kill -KILL "$pid"
	wait_for 120 front_runs "$1" "$pid" || fail "$1 is not back: $(porcupinectl status)"
}

# mail_try TEXT
mail_try() {
	echo secret-word | porcupinectl user add "$1@example.com"
	swaks --silent 2 --server 127.0.0.1 --tls --from bob@example.net --to "$1@example.com" --body "$1"
	curl -sSk -u "$1@example.com:secret-word" 'imaps://127.0.0.1/INBOX;UID=1' | grep "^$1" || fail "no message for $1"
}

job_first_boot() {
	local core
	# The others have had no work since the founding of the cluster reopened the store.
	fronts_check inbound access web console

	# The node goes on running between the unpacking of an upgrade and its configuration.
	core=$(systemctl show -P MainPID porcupined)
	dpkg --unpack porcupined_*.deb
	front_replace inbound
	front_replace access
	mail_try unpacked
	expect 'the core' "$core" "$(systemctl show -P MainPID porcupined)"
	dpkg --configure porcupined
	cluster_wait
	mail_try upgraded
	[[ -x $(readlink "/proc/$(front_pid inbound)/exe") ]] || fail 'inbound does not run the new program'
}

job_after_reboot() {
	systemctl stop porcupined
	systemctl start porcupined-smtp.socket porcupined
	cluster_wait
	front_replace inbound
	mail_try activated
	fronts_check inbound access
}
