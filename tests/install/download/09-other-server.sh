# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# Debian's default mail server holds port 25, and another program port 143. The installation reports both, and its
# remedy leads to a working node.

job_first_boot() {
	:
}

job_after_reboot() {
	export DEBIAN_FRONTEND=noninteractive
	apt-get -q remove porcupined
	# An emulated start is too slow to reach systemd's default limit, which is five starts in ten seconds.
	mkdir -p /run/systemd/system/porcupined.service.d
	printf '[Unit]\nStartLimitIntervalSec=1h\n' >/run/systemd/system/porcupined.service.d/limit.conf
	apt-get -q install "$PWD"/other/*.deb
	wait_for 300 sh -c "ss -Htln 'sport = 25' | grep ."
	systemd-run --quiet --unit=imap python3 -m http.server 143
	wait_for 300 sh -c "ss -Htln 'sport = 143' | grep ."
	apt-get -q install porcupined 2>&1 | tr -d '\r' | tee "$TMPDIR/log"
	expect 'the other servers' '/usr/sbin/exim4 holds port 25 /usr/bin/python3 holds port 143' \
		"$(grep ' holds port ' "$TMPDIR/log" | sed 's/python3[.0-9]*/python3/' | xargs)"
	systemctl stop imap
	# systemd soon gives up on the node.
	wait_for 300 systemctl is-failed --quiet porcupined
	bash -ec "$(grep '^ *apt install porcupined-mta' "$TMPDIR/log")"
	systemctl is-active porcupined
	echo 'after the other server' | sendmail dora@example.org
	wait_for 300 sh -c "sleep 2; curl -sSk -u dora@example.org:secret-word pop3s://127.0.0.1/2 | grep '^after the other'"
	ss -Htlnp 'sport = 25' | grep porcupined
}
