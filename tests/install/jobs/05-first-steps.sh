# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The first steps of the installed mail guide, on the node that the package has started; then mail from another site.

job_first_boot() {
	local public
	openssl genrsa -traditional -out "$TMPDIR/dkim.key" 1024
	public=$(openssl rsa -pubout <"$TMPDIR/dkim.key" | grep -v ^- | tr -d '\n')
	OSNC_TIME_SCALE=4 python3 -B - "$TMPDIR/dkim.key" "$public" <<-'END'
		import dkim, pathlib, smtplib, sys
		from osnc import first_steps, guide
		host = guide.Host("/run", prefix=())
		first_steps.steps_follow(host, "/usr/share/doc/osnc/guide/mail.md")

		# The DNS server lasts as long as this process.
		first_steps.ZONE["sender.example"] = [("TXT", "v=spf1 ip4:192.0.2.1 -all")]
		first_steps.ZONE["_dmarc.sender.example"] = [("TXT", "v=DMARC1; p=reject")]
		first_steps.ZONE["one._domainkey.sender.example"] = [("TXT", f"v=DKIM1; p={sys.argv[2]}")]
		host.run("echo secret-word | porcupinectl user add dora@example.org")
		text = b"From: bob@sender.example\r\nSubject: signed\r\n\r\nhello\r\n"
		text = dkim.sign(text, b"one", b"sender.example", pathlib.Path(sys.argv[1]).read_bytes()) + text
		smtplib.SMTP("192.0.2.1", 25, "sender.example").sendmail("bob@sender.example", "dora@example.org", text)
	END
	curl -sSk -u dora@example.org:secret-word -o "$TMPDIR/message" 'imaps://127.0.0.1/INBOX;UID=1'
	expect 'verification' 'dkim dmarc spf' "$(grep -oP '\b(spf|dkim|dmarc)(?==pass)' "$TMPDIR/message" | sort -u | xargs)"
	# This DNS server has no signatures. Any other cause would be the sandbox, or a missing trust anchor.
	journal_has porcupined 'without DANE.*removes DNSSEC signatures'
}

# The authority and the DNS server are gone.
job_after_reboot() {
	wait_for 300 curl -fs --connect-to ::127.0.0.1: https://mta-sts.example.org/.well-known/mta-sts.txt ||
		fail "no policy with a valid certificate: $(porcupinectl certificate list)"
	curl -fsS http://127.0.0.1/.well-known/acme-challenge/token | grep '^token\.' || fail 'no answer to a challenge'
}
