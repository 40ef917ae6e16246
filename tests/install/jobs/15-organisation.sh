# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The mail cluster in an organisation: directory, sign-on, portal, API, shares, undelete and the restore of an account.

carla=carla@staff.example

# A unit, so that it returns after the reboot.
directory_start() {
	./slapd create /srv/test/directory staff.example
	install -m 644 directory/ca.pem /etc/porcupine/directory-ca.pem
	printf '%s\n' '[Service]' 'ExecStart=/srv/test/slapd run /srv/test/directory 389 636' StandardOutput=null \
		'[Install]' WantedBy=multi-user.target >/etc/systemd/system/directory.service
	systemctl enable --now directory
}

directory_connect() {
	porcupinectl domain add staff.example
	porcupinectl cluster set directory.base dc=staff,dc=example
	porcupinectl cluster set directory.bind_dn cn=porcupine,dc=staff,dc=example
	echo secret | porcupinectl cluster set directory.bind_password -
	porcupinectl cluster set directory.ca_file /etc/porcupine/directory-ca.pem
	porcupinectl cluster set directory.interval 0
	porcupinectl cluster set directory.servers ldaps://127.0.0.1
	wait_for 120 porcupinectl directory check
	porcupinectl directory sync
}

sign_on_check() {
	local issuer=https://localhost:8843/realms/staff token
	systemd-run -q -u provider -E PYTHONPATH python3 -B -m osnc.openid /srv/test localhost 8843
	wait_for 120 curl -fsk -o token.json "$issuer/token" -d "grant_type=password&username=$carla&password=secret"
	token=$(grep -oP '"access_token": "\K[^"]+' token.json)
	install -m 644 provider.pem /etc/porcupine
	porcupinectl cluster set oauth.ca_file /etc/porcupine/provider.pem
	porcupinectl cluster set oauth.audience mail
	porcupinectl cluster set oauth.issuer "$issuer"
	wait_for 120 curl -sS -u "$carla:" --oauth2-bearer "$token" imaps://mail.example.org/
	systemctl stop provider
}

portal_check() {
	local browse=(curl -fsSL -b "$TMPDIR/cookies" -c "$TMPDIR/cookies") portal=https://mail.example.org token
	token=$("${browse[@]}" "$portal" | grep -oP 'name=token value=\K\w+' | sed -n 1p)
	"${browse[@]}" -d "token=$token&user=$carla&password=secret" "$portal/login" | grep -o /logout ||
		fail 'no login to the portal'
}

# api_call COMMAND JSON
api_call() {
	curl -sS --fail-with-body --connect-to ::127.0.0.1: --oauth2-bearer "$(<bearer)" -d "$2" \
		"https://mail.example.org:9727/api/v1/$1"
}

share_check() {
	curl -sS -u "$carla:secret" 'imaps://mail.example.org/Other%20Users/team@example.com/INBOX;MAILINDEX=1' |
		grep '^for the team' || fail 'the shared message is missing'
}

job_first_boot() {
	directory_start
	directory_connect
	sign_on_check
	portal_check

	porcupinectl api-token add scripts --role=administrator | tail -n 1 >bearer
	api_call user.add '{"address": "team@example.com", "password": "a-longer-secret-word"}'
	swaks --silent 2 --server 127.0.0.1 --from bob@example.net --to team@example.com --body 'for the team'
	porcupinectl backup /var/backups/porcupine
	porcupinectl user remove --purge team@example.com
	porcupinectl restore /var/backups/porcupine --account=team@example.com
	porcupinectl share add team@example.com staff@staff.example
	systemctl reload porcupined
	share_check
	porcupinectl cluster set undelete.period 14d
	porcupinectl user remove team@example.com
}

job_after_reboot() {
	portal_check
	porcupinectl undelete team@example.com
	share_check
	api_call user.list '{"prefix": "team"}' | grep team@example.com || fail 'the API does not list the account'
}
