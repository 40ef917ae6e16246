# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# Mail with the shipped configuration.

# mail_send TEXT
mail_send() {
	swaks --silent 2 --server 127.0.0.1 --from bob@example.net --to anna@example.org --body "$1"
}

# mail_check URL TEXT
mail_check() {
	curl -sSk -u anna@example.org:secret-word -o "$TMPDIR/message" "$1"
	grep -q "^$2" "$TMPDIR/message" || fail "$1 lacks '$2': $(cat "$TMPDIR/message")"
}

job_first_boot() {
	porcupinectl domain add example.org
	echo secret-word | porcupinectl user add anna@example.org
	mail_send 'before the reboot'
	mail_check 'imaps://127.0.0.1/INBOX;UID=1' 'before the reboot'
	echo secret-word | porcupinectl user add ben@example.org
	echo 'from a script' | setpriv --reuid=nobody --regid=nogroup --clear-groups /usr/sbin/sendmail ben@example.org
	curl -sSk -u ben@example.org:secret-word pop3s://127.0.0.1/1 | grep '^from a script' || fail 'sendmail does not deliver'
}

job_after_reboot() {
	mail_send 'after the reboot'
	mail_check 'imaps://127.0.0.1/INBOX;UID=1' 'before the reboot'
	mail_check pop3s://127.0.0.1/2 'after the reboot'

	echo "== upgrade, purge and reinstall (after $SECONDS s)"
	echo '# edited' >>/etc/porcupine/porcupined.conf
	dpkg --install porcupined_*.deb
	grep -qx '# edited' /etc/porcupine/porcupined.conf || fail 'an upgrade replaces the configuration'
	dpkg --purge porcupined-mta porcupined
	! systemctl -q is-active porcupined || fail 'porcupined outlives its package'
	dpkg --install porcupined_*.deb
	mail_check pop3s://127.0.0.1/2 'after the reboot'
}
