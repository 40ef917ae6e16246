# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The spool of porcupined-mta keeps a script's mail while the node is down. Uses the account of the previous job.

# outage_check TEXT
outage_check() {
	systemctl stop porcupined
	echo "$1" | setpriv --reuid=nobody --regid=nogroup --clear-groups /usr/sbin/sendmail dora@example.org || {
		systemctl start porcupined
		fail "the spool does not accept mail: $(systemctl status porcupine-spool)"
	}
	systemctl start porcupined
	wait_for 300 sh -c "sleep 2; curl -sSk -u dora@example.org:secret-word pop3s://127.0.0.1/2 | grep '^$1'" ||
		fail "the spool does not deliver: $(journalctl -u porcupine-spool)"
}

job_first_boot() {
	outage_check 'in an outage'
}

job_after_reboot() {
	systemctl is-active porcupine-spool
}
