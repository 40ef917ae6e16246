# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# Mail with the shipped configuration: a lone node, which then founds a cluster.

# mail_send TEXT
mail_send() {
	swaks --silent 2 --server 127.0.0.1 --from bob@example.net --to anna@example.com --body "$1"
}

# mail_check URL TEXT
mail_check() {
	curl -sSk -u anna@example.com:secret-word -o "$TMPDIR/message" "$1"
	grep -q "^$2" "$TMPDIR/message" || fail "$1 lacks '$2': $(cat "$TMPDIR/message")"
}

# A copy of the shipped unit, with other directories.
second_unit_write() {
	sed 's/Directory=porcupine$/Directory=second/; s|sbin/porcupined|& --config /etc/second/porcupined.conf|' \
		/lib/systemd/system/porcupined.service >/etc/systemd/system/second.service
}

second_node_start() {
	local protocol
	mkdir /etc/second
	{
		printf '%s\n' 'hostname = "second.example.org"; cluster: { listen = "127.0.0.1:7026"; };' \
			'store: { path = "/var/lib/second/store"; }; control: { path = "/run/second/control"; };' \
			'tls: { certificate = "/var/lib/second/tls.crt"; key = "/var/lib/second/tls.key"; };' \
			'imaps: { listen = "127.0.0.1:1993"; }; metrics: { listen = ""; };'
		for protocol in smtp lmtp submission submissions pop3 pop3s imap; do
			echo "$protocol: { listen = []; };"
		done
	} >/etc/second/porcupined.conf
	second_unit_write
	systemctl enable --now second
}

cluster_wait() {
	wait_for 300 sh -c 'porcupinectl cluster status 2>&1 | grep "2 of 2 nodes up"' || fail "$(porcupinectl cluster status)"
}

job_first_boot() {
	porcupinectl domain add example.com
	echo secret-word | porcupinectl user add anna@example.com
	mail_send 'before the reboot'
	mail_check 'imaps://127.0.0.1/INBOX;UID=1' 'before the reboot'
	echo secret-word | porcupinectl user add ben@example.com
	echo 'from a script' | setpriv --reuid=nobody --regid=nogroup --clear-groups /usr/sbin/sendmail ben@example.com
	curl -sSk -u ben@example.com:secret-word pop3s://127.0.0.1/1 | grep '^from a script' || fail 'sendmail does not deliver'

	printf '%s\n' 'require ["regex", "reject"];' 'if header :regex "Subject" "^b[a]+d$" { reject "not wanted"; }' |
		porcupinectl sieve put ben@example.com rules --activate
	swaks --server 127.0.0.1 --from bob@example.net --to ben@example.com --header 'Subject: baad' >"$TMPDIR/refused" || true
	grep '550 .*not wanted' "$TMPDIR/refused" || fail "the script does not run: $(cat "$TMPDIR/refused")"
	head -n 1 </dev/tcp/127.0.0.1/4190 | grep IMPLEMENTATION || fail 'no ManageSieve'

	echo "== cluster (after $SECONDS s)"
	porcupinectl cluster init
	second_node_start
	porcupinectl --socket /run/second/control cluster join mail.example.org:7025 "$(porcupinectl cluster token)"
	cluster_wait
	mail_check 'imaps://127.0.0.1:1993/INBOX;UID=1' 'before the reboot'
}

job_after_reboot() {
	local units=(porcupined-smtp.socket porcupined-backup.timer porcupined)
	cluster_wait
	mail_send 'after the reboot'
	mail_check 'imaps://127.0.0.1/INBOX;UID=1' 'before the reboot'
	mail_check pop3s://127.0.0.1/2 'after the reboot'
	mail_check 'imaps://127.0.0.1:1993/INBOX;UID=2' 'after the reboot'

	echo "== upgrade, purge and reinstall (after $SECONDS s)"
	echo '# edited' >>/etc/porcupine/porcupined.conf
	systemctl stop porcupined
	systemctl start "${units[@]}"
	dpkg --install porcupined_*.deb
	grep -qx '# edited' /etc/porcupine/porcupined.conf || fail 'an upgrade replaces the configuration'
	expect "${units[*]} after an upgrade" 'active active active' "$(systemctl is-active "${units[@]}" | xargs)"
	dpkg --purge porcupined-{mta,webmail} porcupined
	! systemctl -q is-active "${units[@]}" || fail 'a unit outlives its package'
	dpkg --install porcupined_*.deb
	cluster_wait
	mail_check pop3s://127.0.0.1/2 'after the reboot'
}
