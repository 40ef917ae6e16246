# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # tools/lab sets $lab and $top
# The lab's webmail, on node 1: the files of the package porcupined-webmail, without systemd and its sandbox.
set -euo pipefail

webmail=$lab/webmail
webmail_host=webmail.localhost # browsers resolve it to loopback

webmail_exists() { [[ -d $webmail/node ]]; }
webmail_url() { echo "https://$webmail_host:$(node_port 1 web)/"; }

# webmail_pid httpd|php|socat: fails unless the process of that pid file belongs to this lab
webmail_pid() {
	local pid
	pid=$(cat "$webmail/run/$1.pid" 2>/dev/null) || return 1
	[[ $pid =~ ^[0-9]+$ ]] || return 1
	grep -qsaF -- "$webmail/" "/proc/$pid/cmdline" && echo "$pid"
}

# webmail_session_ended PID: each of the three leads a session, and can exit before its children
webmail_session_ended() {
	local pid
	for pid in "$1" $(pgrep --session "$1" || true); do
		process_ended "$pid" || return 1
	done
}

# socat is last, since its children end with Apache's connections.
webmail_stop() {
	local name pid
	for name in httpd php socat; do
		pid=$(webmail_pid "$name") || continue
		kill "$pid"
		retry 'the webmail to stop' webmail_session_ended "$pid"
		[[ $name != httpd ]] || say "stopped the webmail, process $pid"
	done
}

webmail_answers() {
	curl -fsk -o /dev/null --noproxy '*' --connect-to "::127.0.0.1:" "$(webmail_url)"
}

# The lab's user may be unable to read the source tree, so it gets a copy.
webmail_start() {
	local address as_user=()
	webmail_stop
	ports_choose "$webmail" http
	address=127.0.0.1:$(sed -n 's/^http=//p' "$webmail/ports")
	rm -rf "${webmail:?}"/{share,run}
	mkdir -p "$webmail"/{run,state}
	cp -r "$top/porcupined/roundcube/share" "$webmail"
	say "<?php \$config['porcupine_portal'] = 'https://127.0.0.1:$(node_port 1 web)';" >"$webmail/settings.php"
	chmod -R a+rX "$webmail"/{share,settings.php}
	if ((EUID == 0)); then
		chown "$user": "$webmail"/{run,state}
		as_user=(setpriv --reuid="$user" --regid="$user" --clear-groups)
	fi
	"${as_user[@]}" env -i -C / PATH=/usr/bin:/bin STATE_DIRECTORY="$webmail/state" RUNTIME_DIRECTORY="$webmail/run" \
		WEBMAIL_DIRECTORY="$webmail/node" WEBMAIL_SETTINGS="$webmail/settings.php" WEBMAIL_LISTEN="$address" \
		WEBMAIL_LOG="$webmail/state/httpd.log" "$webmail/share/serve" </dev/null >"$webmail/serve.log" 2>&1 ||
		die 'the webmail did not start' "its logs: $webmail/serve.log and $webmail/state"
	setsid "${as_user[@]}" env -C / socat "UNIX-LISTEN:$webmail/node/http,fork,unlink-early,backlog=512" "TCP:$address" \
		</dev/null >>"$webmail/socat.log" 2>&1 &
	echo $! >"$webmail/run/socat.pid"
	disown
}

lab_webmail() {
	(($# == 0)) || die 'usage: tools/lab webmail'
	node_require 1
	node_pid 1 >/dev/null || die 'node 1 is down' 'tools/lab up starts the lab'
	step 'packages'
	"$top/tools/setup" webmail
	step 'node 1 opens its web port'
	mkdir -p "$webmail/node"
	chmod 755 "$webmail" "$webmail/node"
	((EUID)) || chown "$user": "$webmail/node"
	node_prepare 1 "$(node_count)"
	node_start 1
	retry 'node 1 to serve' cluster_is 1 'single|healthy|degraded'
	step 'the webmail'
	webmail_start
	node_ctl 1 webmail enable "$webmail_host" >/dev/null
	retry "the webmail, whose logs are in $webmail/state" webmail_answers
	say
	webmail_hints_print
}

webmail_hints_print() {
	say "  webmail   $(webmail_url) as $recipient with the password $(account_password "$recipient")"
	say '            Accept the self-signed certificate twice: for the webmail, and for its login page.'
}
