# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # tools/lab sets $lab
# The lab's accounts, and a message that stock clients send and read back. N is a node's number.
set -euo pipefail

sender=alice@lab.example
recipient=bob@lab.example

password_generate() { head -c 12 /dev/urandom | base64 | tr '+/' 'xy'; }
account_password() { sed -n "s/^$1 //p" "$lab/passwords"; }

accounts_create() {
	local address verb
	(umask 077 && : >>"$lab/passwords")
	node_ctl 1 domain list | grep -x 'lab\.example' >/dev/null || node_ctl 1 domain add lab.example
	for address in "$sender" "$recipient"; do
		[[ -n $(account_password "$address") ]] ||
			say "$address $(password_generate)" >>"$lab/passwords"
		verb=add
		! node_ctl 1 user list | grep "^$address\b" >/dev/null || verb=passwd
		node_ctl 1 user "$verb" "$address" --password-file - <<<"$(account_password "$address")"
	done
	node_ctl 1 user list
}

# message_write SUBJECT
message_write() {
	python3 - "$sender" "$recipient" "$1" >"$lab/sent.eml" <<-'END'
	import sys, time
	from email.message import EmailMessage
	from email.policy import SMTP
	from email.utils import formatdate, make_msgid
	m = EmailMessage(policy=SMTP)
	m["From"], m["To"], m["Subject"] = sys.argv[1:]
	m["Date"] = formatdate(time.time())
	m["Message-ID"] = make_msgid(domain="lab.example")
	m.set_content("Hello Bob,\n\nhere is the picture.\n.\n.. a line that begins with dots\n\nAlice\n")
	m.add_attachment(bytes(range(256)) * 64, maintype="application", subtype="octet-stream", filename="picture.bin")
	sys.stdout.buffer.write(m.as_bytes())
	END
}

# message_send N SUBJECT
message_send() {
	message_write "$2"
	say "swaks sends $(stat -c %s "$lab/sent.eml") bytes for $recipient to node $1, by SMTP with STARTTLS:"
	# Without its fixups, swaks leaves the dot-stuffing and the final dot to its caller (RFC 5321 4.5.2).
	{ sed 's/^\./../' "$lab/sent.eml" && printf '.\r\n'; } >"$lab/wire.eml"
	swaks --server "127.0.0.1:$(node_port "$1" smtp)" --ehlo lab.example --tls --from "$sender" --to "$recipient" \
		--data - --no-data-fixup --timeout 120 <"$lab/wire.eml" >"$lab/swaks.log" 2>&1 || {
		tail -n 8 "$lab/swaks.log" | quote >&2
		die "node $1 refused the message" "the dialogue: $lab/swaks.log" "its log: $(node_directory "$1")/log"
	}
	grep -E '^<~ +(250 2|354|221)' "$lab/swaks.log" | tail -n 3 | quote
}

# mailbox_get N SCHEME PATH
mailbox_get() {
	local server
	server=$(node_hostname "$1"):$(node_port "$1" "$2")
	curl -sS --cacert "$(node_directory "$1")/tls/certificate.pem" --resolve "$server:127.0.0.1" --noproxy '*' \
		--user "$recipient:$(account_password "$recipient")" "$2://$server/$3" ||
		die "cannot read the mailbox of $recipient from node $1" "its log: $(node_directory "$1")/log"
}

# message_read POP3_NODE IMAP_NODE: fetches the newest message from both and compares it with the one sent
message_read() {
	local sent=$lab/sent.eml got=$lab/read.eml number
	mailbox_get "$1" pop3s '' >"$got"
	number=$(grep -c '^[0-9]' "$got") || die "the mailbox of $recipient on node $1 is empty"
	say "curl fetches it from node $1 by POP3 over TLS:"
	mailbox_get "$1" pop3s "$number" >"$got"
	sed -n '1,/^Subject:/p' "$got" | tr -d '\r' | quote
	# The node prepends its trace fields.
	tail -c "$(stat -c %s "$sent")" "$got" | cmp -s - "$sent" ||
		die 'the message differs from the one sent' "sent: $sent" "read: $got"
	mailbox_get "$2" imaps "INBOX;MAILINDEX=$number" | cmp - "$got" || die 'IMAP and POP3 return different messages'
	say "after the trace fields it is the message as sent, byte for byte; IMAP on node $2 returns the same"
}
