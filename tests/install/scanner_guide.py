# SPDX-License-Identifier: GPL-2.0-or-later
"""Follows the guide's section "Virus scanner" on two servers, with Debian's ClamAV and a local signature file.

usage: scanner_guide.py TREE
"""
import base64
import contextlib
import imaplib
import io
import os
import re
import smtplib
import sys
import zipfile

from clamav import EICAR, OFFLINE, SIGNATURES
from container import Lan, Machine
from osnc import TOP, guide
from osnc.wait import wait_for

SECTIONS = guide.sections_read(f"{TOP}/Documentation/guide/filtering.md")
BLOCKS = re.findall(r"^```sh\n.*?^```\n(?:\n```output\n.*?^```$)?", SECTIONS["Virus scanner"], re.M | re.S)
INSTALL, ENABLE, TRY = BLOCKS
ANNA, BEN, STRANGER = "anna@example.org", "ben@example.org", "zoe@client.example"
MIB = 1 << 20
LARGEST = 50 * MIB * 57 // 78 - 8192  # an attachment whose Base64 nearly fills smtp.message_size
REFUSED = "550 5.7.1 Refused by the virus scanner: "
STALL = """echo 'milter.message_timeout = "1s";' >>/etc/porcupine/porcupined.conf
systemctl reload porcupined
systemctl kill -s STOP clamav-daemon"""
RESUME = """systemctl kill -s CONT clamav-daemon
sed -i /^milter.message_timeout/d /etc/porcupine/porcupined.conf
systemctl reload porcupined"""

# Only the package's drop-in then keeps that unit from running.
UPDATE_ONCE = """rm /etc/systemd/system/clamav-freshclam-once.service.d/offline.conf; systemctl daemon-reload
[ ! -e /lib/systemd/system/clamav-freshclam-once.service ] || systemctl start clamav-freshclam-once"""


def archive(*members, compression=zipfile.ZIP_DEFLATED):
	with zipfile.ZipFile(data := io.BytesIO(), "w", compression, compresslevel=1) as file:
		for number, member in enumerate(members):
			file.writestr(f"file{number}", member)
	return data.getvalue()


def message(sender, *attachments):
	text = f"From: {sender}\nTo: {ANNA}\nSubject: Invoice\nMIME-Version: 1.0\n".encode()
	text += b"Content-Type: multipart/mixed; boundary=part\n\n"
	for attachment in attachments:
		text += b'--part\nContent-Type: application/pdf; name="invoice.pdf"\nContent-Transfer-Encoding: base64\n\n'
		text += base64.encodebytes(attachment)
	return (text + b"--part--\n").replace(b"\n", b"\r\n")


def refusal(server, command):
	return server.run(f"if {command} 2>&1; then false; fi")


class Site(Lan):
	def __init__(self, tree):
		super().__init__(tree)
		self.accepted = 0

	def server_create(self, name):
		server = Machine(self, name)
		server.run(f"cd /root; apt-get install porcupined >/run/apt.log; {OFFLINE}")
		return server

	def send(self, server, *attachments, login=None):
		"""Returns the reply to the message."""
		with self.outside.entered(), smtplib.SMTP(server.address, 587 if login else 25, "client.example", 300) as client:
			if login:
				client.starttls()
				client.login(login, "secret")
			try:
				client.sendmail(login or STRANGER, [ANNA], message(login or STRANGER, *attachments))
			except smtplib.SMTPDataError as error:
				return f"{error.smtp_code} {error.smtp_error.decode()}"
		self.accepted += 1
		return "250"

	def expect(self, what, reply, server, *attachments, login=None):
		found = self.send(server, *attachments, login=login)
		print(f"{server.name}, from {login or STRANGER}, {what}: {found}", flush=True)
		assert found.startswith(reply), f"expected {reply}"

	def messages_count(self, server):
		with self.outside.entered(), imaplib.IMAP4_SSL(server.address) as client:
			client.login(ANNA, "secret")
			return sum(int(client.select(mailbox, readonly=True)[1][0]) for mailbox in ("INBOX", "Junk"))


def problem_is_reported(server, pattern):
	"""A pending problem does not count."""
	printed = server.run("porcupinectl problems || true")
	return re.search(f"^(critical|warning): [^\n]*\nName: +{pattern}", printed, re.M | re.S)


def scanner_wait(server, socket):
	"""Sends the milter nothing, since it must be ready for its first message."""
	server.run(f"timeout 600 sh -c 'until echo | clamdscan - && grep /{socket}.ctl /proc/net/unix; do sleep 1; done'")


def site_create(site):
	"""The first server gets its signatures after the package, and the second before it."""
	first, second = site.server_create("mail1"), site.server_create("mail2")
	first.host.blocks_follow(SECTIONS[None])
	first.run("porcupinectl cluster init; porcupinectl cluster set problems.delay 2s")
	site.block_run(first, "porcupinectl cluster token")
	site.block_run(second, "porcupinectl cluster join mail1.example.org:7025 TOKEN")
	first.host.blocks_follow(INSTALL)
	first.run(SIGNATURES)

	enable = ENABLE.splitlines()[1]
	assert re.search("on mail2.*cannot connect", refusal(first, enable))
	# The package must also take over a ClamAV that runs with Debian's settings.
	second.run("apt install clamav-daemon clamav-milter >/run/apt.log")
	second.run(f"{SIGNATURES}systemctl start clamav-daemon; systemctl restart clamav-milter")
	for server in first, second:
		scanner_wait(server, "porcupined-clamav" if server is first else "clamav-milter")
	assert re.findall(r"on mail\d", refusal(first, enable)) == ["on mail2"]
	second.host.blocks_follow(INSTALL)
	scanner_wait(second, "porcupined-clamav")
	first.host.blocks_follow(ENABLE)
	for server in first, second:
		server.host.blocks_follow(TRY)
		server.run(UPDATE_ONCE)
		assert not server.run("journalctl -q -u clamav-freshclam -t freshclam; cat /var/log/clamav/freshclam.log")
	return first, second


def sizes_check(site, server, login):
	filler = os.urandom(LARGEST)
	site.expect("clean", "250", server, b"text", login=login)
	site.expect("the largest clean ZIP file", "250", server, archive(filler[:-MIB]), login=login)
	for what, *attachments in (
			("EICAR", EICAR),
			("a ZIP file", archive(EICAR)),
			("nested ZIP files", archive(archive(EICAR))),
			("a ZIP file of 20 MB", archive(filler[:20000000], EICAR)),
			("the largest ZIP file", archive(filler, EICAR, compression=zipfile.ZIP_STORED)),
			("the end of the largest message", filler, EICAR)):
		site.expect(what, REFUSED + "Eicar", server, *attachments, login=login)


def limits_check(site, server):
	"""Whatever hides the file from the scanner gets the message refused."""
	nested = EICAR
	for _ in range(20):
		nested = archive(nested)
	site.expect("20 levels", REFUSED, server, nested)
	site.expect("10,001 files", REFUSED, server, archive(*(b"file %9d" % number for number in range(10001)), EICAR))
	site.expect("120 MiB unpacked", REFUSED + "Eicar", server, archive(bytes(120 * MIB), EICAR))
	inner = archive(bytes(501 * MIB), EICAR, compression=zipfile.ZIP_STORED)
	site.expect("501 MiB unpacked", REFUSED, server, archive(inner))
	assert "Refused by the virus scanner" in refusal(
		server, f"swaks --silent 2 --socket /run/porcupine/sendmail --from root --to {ANNA} --attach @eicar.com")


def failures_check(site, first, second):
	for stop, start, problem in (
			("systemctl stop clamav-milter", "systemctl start clamav-milter", "milter-down.*cannot connect"),
			("systemctl stop clamav-daemon{.socket,}", "systemctl start clamav-daemon", "milter-down.*defers every"),
			(STALL, RESUME, "milter-fails")):
		second.run(stop)
		# One slow message is not a problem yet.
		what = stop.splitlines()[-1]
		wait_for(problem, lambda: site.expect(what, "451", second, EICAR) or problem_is_reported(first, problem),
			 interval=0.5)
		site.expect("the other server", "250", first, b"text")
		second.run(start)
		wait_for("the scanner's return", lambda: site.send(second, EICAR).startswith(REFUSED), interval=1)
		wait_for("the all-clear", lambda: "milter-" not in first.run("porcupinectl problems || true"), interval=1)


def persistence_check(site, server):
	"""The scripts of ClamAV's packages rewrite its settings at each upgrade."""
	server.run("apt-get install --reinstall clamav-daemon clamav-milter >/run/apt.log")
	server.boot()
	server.run("cd /root; systemctl show -P ConditionTimestamp clamav-freshclam | grep .")
	wait_for("the scanner after a boot", lambda: mail_is_scanned(site, server), interval=1)
	sizes_check(site, server, BEN)
	limits_check(site, server)


def removal_check(site, server):
	"""Debian's own milter must not stand in."""
	server.run("apt-get remove porcupined-clamav >/run/apt.log; systemctl restart clamav-daemon")
	site.expect("a removed package", "451", server, EICAR)
	server.run("systemctl daemon-reload; systemctl restart clamav-milter")
	scanner_wait(server, "clamav-milter")
	site.expect("Debian's milter", "451", server, EICAR)


def mail_is_scanned(site, server):
	with contextlib.suppress(OSError):
		return site.send(server, EICAR).startswith(REFUSED)


if __name__ == "__main__":
	with Site(sys.argv[1]) as site:
		first, second = site_create(site)
		sizes_check(site, first, None)
		site.expect("a ClamAV that ran before the package", REFUSED, second, archive(*(b"%9d" % n for n in range(10001))))
		failures_check(site, first, second)
		persistence_check(site, second)
		site.expect("a user", REFUSED, first, EICAR, login=BEN)
		removal_check(site, second)
		wait_for("the clean messages, and no other", lambda: site.messages_count(first) == site.accepted)
