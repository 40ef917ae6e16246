# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # tools/lab sets $lab and $top
# The lab's LDAP directory: slapd with a small organisation, and the settings that connect the nodes to it.
set -euo pipefail

ldap=$lab/directory
ldap_base=dc=lab,dc=example

directory_exists() { [[ -e $ldap/password ]]; }
directory_port() { sed -n "s/^$1=//p" "$ldap/ports"; }
directory_url() { echo "ldaps://127.0.0.1:$(directory_port ldaps)"; }
directory_require() { directory_exists || die 'the lab has no directory' 'tools/lab up --directory adds one'; }

# Fails unless the process of the pid file is this lab's slapd.
directory_pid() {
	local pid
	pid=$(cat "$ldap/pid" 2>/dev/null) || return 1
	[[ $pid =~ ^[0-9]+$ ]] || return 1
	grep -qszxF -- "$ldap/slapd.conf" "/proc/$pid/cmdline" && echo "$pid"
}

# The password is written last, so an interrupted run starts over.
directory_create() {
	local password
	password=$(password_generate)
	rm -rf "$ldap"
	SLAPD_PASSWORD=$password "$top/tools/lib/lab/slapd" create "$ldap" lab.example || die "cannot create $ldap"
	chmod 755 "$ldap"
	chmod 644 "$ldap/ca.pem"
	((EUID)) || chown -R "$user": "$ldap"/{data,slapd.conf,certificate.pem,key.pem}
	ports_choose "$ldap" ldap ldaps
	(umask 077 && say "$password" >"$ldap/password")
}

directory_answers() {
	if ! kill -0 "$(cat "$ldap/pid")" 2>/dev/null; then
		tail -n 5 "$ldap/log" | quote >&2
		die 'the directory did not start; the end of its log is above' \
			'if a port is taken: tools/lab down --purge, then tools/lab up --directory'
	fi
	LDAPTLS_CACERT=$ldap/ca.pem ldapwhoami -x -H "$(directory_url)" >/dev/null 2>&1
}

directory_start() {
	local pid options=()
	if pid=$(directory_pid); then
		say "the directory already runs as process $pid"
		return
	fi
	((EUID)) || options=(-u "$user")
	setsid "$top/tools/lib/lab/slapd" run "$ldap" "$(directory_port ldap)" "$(directory_port ldaps)" "${options[@]}" \
		</dev/null >>"$ldap/log" 2>&1 &
	pid=$!
	disown
	echo "$pid" >"$ldap/pid"
	retry 'the directory' directory_answers
	say "the directory is ready as process $pid"
}

# directory_signal SIGNAL VERB: ends slapd if it runs, and waits for that
directory_signal() {
	local pid
	if pid=$(directory_pid); then
		kill "-$1" "$pid"
		kill -CONT "$pid" 2>/dev/null || true
		retry 'the directory to stop' process_ended "$pid"
		say "$2 the directory, process $pid"
	fi
	rm -f "$ldap/pid"
}

# directory_connect N: sends through node 1, and reads from node N
directory_connect() {
	node_ctl 1 cluster set directory.base "$ldap_base"
	node_ctl 1 cluster set directory.bind_dn "cn=porcupine,$ldap_base"
	node_ctl 1 cluster set directory.bind_password - <"$ldap/password"
	node_ctl 1 cluster set directory.ca_file "$ldap/ca.pem"
	node_ctl 1 cluster set directory.servers "$(directory_url)"
	node_ctl 1 directory check
	node_ctl 1 directory sync
	node_ctl 1 alias list
	recipient=helpdesk@lab.example message_send 1 'To a group of the directory'
	say "Anna is in that group, and logs in to node $1 with her password in the directory:"
	retry "Anna's copy" directory_message_read "$1"
}

directory_message_read() {
	local id
	id=$(grep -m 1 '^Message-ID:' "$lab/sent.eml")
	curl -sS --insecure --noproxy '*' --user "anna:$(cat "$ldap/password")" \
		"imaps://127.0.0.1:$(node_port "$1" imaps)/INBOX;MAILINDEX=*" >"$lab/read.eml" 2>"$lab/curl.log" || return
	grep -qF -- "$id" "$lab/read.eml" || return
	grep -E '^(To|Subject):' "$lab/read.eml" | tr -d '\r' | quote
}

directory_hints_print() {
	local password
	password=$(cat "$ldap/password")
	cat <<-END

	The directory has anna, ben and carla@lab.example, whose password is $password, and the groups helpdesk and staff.

	  search    export LDAPTLS_CACERT=$ldap/ca.pem
	            ldapsearch -x -H $(directory_url) -D cn=admin,$ldap_base -w $password -b $ldap_base
	  change    ldapmodify with the same -x, -H, -D and -w; then porcupinectl directory sync
	  break     tools/lab kill directory; tools/lab start directory; tools/lab logs directory
	END
}
