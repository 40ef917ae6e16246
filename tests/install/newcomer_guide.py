# SPDX-License-Identifier: GPL-2.0-or-later
"""Follows the whole mail guide on three fresh machines, and checks each section's result with clients from outside.

The commands run as printed, except for the release's URL, the tokens, and Pebble in the place of Let's Encrypt. A local
signature file stands for ClamAV's download.

usage: newcomer_guide.py TREE RELEASE MIRROR
"""
import contextlib
import datetime
import functools
import http.client
import http.server
import imaplib
import itertools
import pathlib
import re
import ssl
import subprocess
import sys
import tempfile
import threading

import caldav
import dkim

from clamav import EICAR, OFFLINE, SIGNATURES
from container import Lan, Machine, machine_kill
from osnc import TOP, dns, first_steps, guide, sink
from osnc.junk import junk_text, wanted_text
from osnc.pebble import Pebble
from osnc.wait import wait_for
from osnc.webmail import Reader

SECTIONS = guide.sections_read(f"{TOP}/Documentation/guide/mail.md")
BLOCK = re.compile(r"^```sh\n(?:# on (\w+)\n)?(.*?)^```$(?:\n\n```output\n(.*?)^```$)?", re.M | re.S)
ANNA, CAROL = "anna@example.org", "carol@example.net"
SHARED, WEBMAIL = "post.example.org", "https://webmail.example.org/"
SHARED_NAMES = SHARED, "webmail.example.org"
EXAMPLES = 25
COMMANDS_MAX = 30  # on all three machines together
EVENT = """BEGIN:VCALENDAR
VERSION:2.0
PRODID:-//example//EN
BEGIN:VEVENT
UID:{0}
DTSTAMP:20300101T000000Z
DTSTART;TZID=Europe/Berlin:20300107T090000
DURATION:PT1H
RRULE:FREQ=WEEKLY
SUMMARY:{0}
END:VEVENT
END:VCALENDAR
"""


class Downloads(http.server.SimpleHTTPRequestHandler):
	def log_message(self, *_):
		pass


class Browser(Reader):
	"""Verifies the certificates, and reaches the shared names at the address that the test has chosen."""

	def __init__(self, trust, shared_address):
		super().__init__(WEBMAIL, shared_address)
		self.trust = trust

	def connection_open(self, url):
		connection = http.client.HTTPConnection(self.address if url.hostname in SHARED_NAMES else url.hostname, 443)
		connection.connect()
		connection.sock = self.trust.wrap_socket(connection.sock, server_hostname=url.hostname)
		return connection


class Site(Lan):
	"""Around the machines are a DNS server, a web server with the packages, an authority, and Carol's mail server."""

	def __init__(self, tree, release, mirror):
		super().__init__(tree, "192.0.2")
		self.enter_context(self.outside.entered())
		self.machines, self.followed, self.password, self.numbers = {}, set(), "", itertools.count()
		self.commands, self.events = 0, set()
		self.scratch = scratch = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
		address = self.outside.address
		(scratch / "resolv.conf").write_text(f"nameserver {address}\n")
		subprocess.run(["mount", "--bind", scratch / "resolv.conf", "/etc/resolv.conf"], check=True)
		self.names.zone.update({
			"example.net": [("MX", 10, "mx.example.net"), ("TXT", "v=spf1 mx -all")],
			"mx.example.net": [("A", address)], "download.example.net": [("A", address)]})

		(scratch / "osnc").symlink_to(release)
		(scratch / "debian").symlink_to(mirror)
		handler = functools.partial(Downloads, directory=scratch)
		threading.Thread(target=http.server.ThreadingHTTPServer((address, 80), handler).serve_forever, daemon=True).start()
		self.remote = sink.Remote(address, 25)
		self.pebble = Pebble(scratch, self.names.address, host=address)
		self.callback(self.pebble.close)
		self.trust = ssl.create_default_context(cafile=self.pebble.root_file)

	def machine_install(self, name, is_server=True):
		machine = self.machines[name] = Machine(self, name, is_fresh=True)
		self.names.zone[".".join(machine.address.split(".")[::-1]) + ".in-addr.arpa"] = [("PTR", machine.name)]
		authorities = machine.file("/usr/local/share/ca-certificates")
		authorities.mkdir(parents=True)
		for path in map(pathlib.Path, (self.pebble.ca_file, self.pebble.root_file)):
			(authorities / f"{path.stem}.crt").write_text(path.read_text())
		machine.run(f"exec 2>&1; cd /root; test ! -e /usr/bin/curl; {OFFLINE}")
		repository, packages = SECTIONS["Installation"].split("\nThen install ")
		self.follow(repository + packages if is_server else repository, name)
		return machine

	def follow(self, text, name="mail"):
		"""Runs each block on the machine that it names, and returns the last one's shell."""
		for named, block, output in BLOCK.findall(text):
			self.followed.add((named, block, output))
			block = block.replace("letsencrypt", self.pebble.url).replace("URL", "http://download.example.net/osnc")
			self.commands += len(block.replace("\\\n", "").splitlines())
			print(f"{named or name}# {block}", end="", flush=True)
			machine = self.machines[named or name]
			if block.startswith("porcupinectl domain check"):  # the guide says to repeat it
				wait_for("a passed check", functools.partial(self.check_passes, machine, block), interval=2)
			elif "EICAR" in block:  # the first command fails at first, and the second always
				enable, send = block.split("\n", 1)
				wait_for("the scanner", lambda: "is enabled" in machine.run(f"{enable} || true"), interval=1)
				machine.run(f"! {send}")
			else:
				self.block_run(machine, block)
			# The one warning is about this resolver, which has no DNSSEC.
			assert machine.host.has_printed(output.replace("warnings: 0", "warnings: 1")), output
		return machine.host

	def check_passes(self, machine, command):
		return "did not pass" not in machine.run(f"{command.strip()} || true")

	def section_follow(self, heading):
		"""Publishes the printed DNS records where the section asks for that."""
		before, after = SECTIONS[heading].split("\nPublish ")
		printed = "\n".join(self.follow(before).printed)
		self.names.publish(dns.records_parse(printed.replace("DNS record:", "")))
		return after

	def deliver(self, server, text=None, recipient=ANNA):
		"""Returns the message's unique line, or None if the server has not accepted the message."""
		mark = f"Message-Id: <{next(self.numbers)}@example.net>\r\n".encode()
		result = subprocess.run(
			["swaks", "--silent", "2", "--server", server, "--helo", "mx.example.net", "--from", CAROL, "--to", recipient,
			 "--data", "-"], input=mark + (text or wanted_text(0, author=CAROL)), check=False)
		return None if result.returncode else mark

	@contextlib.contextmanager
	def client_open(self, server):
		with imaplib.IMAP4_SSL(server, ssl_context=self.trust) as client:
			client.login(ANNA, self.password)
			yield client

	def messages(self, server, mailbox="INBOX"):
		with self.client_open(server) as client:
			if not int(client.select(mailbox, readonly=True)[1][0]):
				return []
			return [text for _, text in client.fetch("1:*", "BODY.PEEK[]")[1][::2]]

	def arrival_wait(self, server, mark, mailbox="INBOX"):
		assert mark, "the message was not accepted"
		return wait_for("the message", lambda: [text for text in self.messages(server, mailbox) if mark in text],
				interval=0.5)[0]

	def departure_check(self):
		def key_find(name, **_):
			return "".join(self.names.zone[name.decode()[:-1]][0][1:]).encode()

		sender, recipients, text, _ = wait_for("the message at Carol's server", lambda: self.remote.messages).pop()
		assert (sender, recipients) == (ANNA, [CAROL]) and dkim.verify(text, dnsfunc=key_find), text

	def mail_check(self, server):
		"""Mail comes in, is read and goes out there. The clients verify the certificate."""
		assert b"spf=pass" in self.arrival_wait(server, self.deliver(server))
		subprocess.run(["swaks", "--silent", "2", "--server", server, "--tls-on-connect", "--tls-verify", "--tls-ca-path",
				self.pebble.root_file, "--auth-user", ANNA, "--auth-password", self.password, "--from", ANNA,
				"--to", CAROL], check=True)
		self.departure_check()

	def virus_check(self, server):
		"""The scanner may be starting."""
		command = ["swaks", "--server", server, "--helo", "mx.example.net", "--from", CAROL, "--to", ANNA, "--attach", "@-"]
		wait_for("the refusal", lambda: b"550 5.7.1 Refused by the virus scanner" in subprocess.run(
			command, input=EICAR, stdout=subprocess.PIPE, check=False).stdout, interval=1)

	def calendar_check(self, server):
		"""Stores a weekly event there, and finds all events so far in a later week."""
		with caldav.DAVClient(f"https://{server}/dav/", username=ANNA, password=self.password,
				      ssl_verify_cert=self.pebble.root_file) as client:
			calendar = client.principal().calendars()[0]
			self.events.add(uid := f"meeting-{next(self.numbers)}")
			calendar.save_event(EVENT.format(uid))
			start = datetime.datetime(2030, 7, 1, 7, tzinfo=datetime.timezone.utc)  # 9:00 in Berlin's summer
			found = calendar.date_search(start, start + datetime.timedelta(minutes=30), expand=False)
			assert {re.search(r"^UID:(\S+)", event.data, re.M)[1] for event in found} == self.events

	def webmail_check(self, server):
		with contextlib.closing(Browser(self.trust, server.address)) as reader:
			reader.login(ANNA, self.password)
			assert CAROL in reader.page("mail", "preview", mbox="INBOX", uid=min(reader.uids()), framed=1)

	def health_wait(self):
		"""The one expected problem is about this resolver."""
		def is_healthy(machine):
			answer = machine.ask("problems")
			kinds = {problem["kind"] for problem in answer["problems"] + answer["pending"]} - {"dane-unavailable"}
			print(f"problems on {machine.name}:", *kinds, flush=True)
			return not kinds

		for machine in self.machines.values():
			wait_for("a site without problems", functools.partial(is_healthy, machine), interval=2)
			assert not machine.run("systemctl --failed --no-legend")


def installation(site):
	first = site.machine_install("mail")
	first.run("systemctl is-active porcupined; sed 's/^suites=.*/suites=buster/' add-repository >other")
	sources = first.file("/etc/apt/sources.list.d/osnc.list").read_text()
	for arguments, cause in (("add-repository URL", "is not the URL"), ("add-repository 'file:///a b'", "has a space"),
				 ("add-repository http://127.0.0.1:1", "has found no release"),
				 ("other file:///srv", "has packages for buster")):
		assert cause in first.run(f"! sh {arguments}")
	assert first.file("/etc/apt/sources.list.d/osnc.list").read_text() == sources


def first_mail(site):
	first = site.machines["mail"]
	after = site.section_follow("First steps")
	site.password = first_steps.printed(first.host, "Password:")
	first.run(f"export SWAKS_OPT_auth_password={site.password}")
	site.follow(after)
	first.run("unset SWAKS_OPT_auth_password")
	site.departure_check()
	site.mail_check(first.name)


def accounts(site):
	site.follow(SECTIONS["Domains and accounts"])
	site.arrival_wait("mail.example.org", site.deliver("mail.example.org", recipient="info@example.org"))


def calendar(site):
	assert "`https://mail.example.org/dav/`" in SECTIONS["Calendars and contacts"]
	site.calendar_check("mail.example.org")


def webmail(site):
	site.follow(site.section_follow("Webmail"))
	site.webmail_check(site.machines["mail"])
	assert not site.machines["mail"].run("find /usr/bin -regex '.*/\\(.*-\\)?\\(cc\\|gcc\\|clang\\|make\\)\\(-[0-9]+\\)?'")


def scanner(site):
	first = site.machines["mail"]
	assert "downloaded the signatures" in first.run("! porcupinectl scanner enable")
	first.run(SIGNATURES)
	site.follow(SECTIONS["Virus scanner"])
	site.virus_check(first.name)
	site.mail_check(first.name)


def junk(site):
	server, first = "mail.example.org", site.machines["mail"]
	site.follow(SECTIONS["Junk"])
	for number in range(EXAMPLES):
		site.deliver(server, junk_text(number, fields="X-Kind: spam\r\n"))
		last = site.deliver(server, wanted_text(number + 1))
	site.arrival_wait(server, last)
	with site.client_open(server) as client:
		client.select("INBOX")
		spam = client.uid("SEARCH", "HEADER", "X-Kind", "spam")[1][0].split()
		assert len(spam) == EXAMPLES and client.uid("MOVE", b",".join(spam), "Junk")[0] == "OK"
		client.fetch("1:*", "BODY[]")
	assert first.run("porcupinectl junk train").startswith("working")
	assert b"X-Junk: yes" in site.arrival_wait(server, site.deliver(server, junk_text(100)), "Junk")
	site.arrival_wait(server, site.deliver(server, wanted_text(100)))


def backup(site):
	first = site.machines["mail"]
	site.follow(SECTIONS["Backup"])
	first.run("systemctl is-active porcupined-backup.timer; test ! -e /var/backups/porcupine/webmail.sql")
	first.run("porcupinectl backup --verify /var/backups/porcupine")


def second_server(site):
	second = site.machine_install("mail2")
	site.names.zone[SHARED] = [("A", machine.address) for machine in site.machines.values()]
	site.follow(site.section_follow("A second server"))
	assert ("MX", 10, second.name) in site.names.zone["example.org"]
	assert not site.deliver(second.name), "a server without signatures accepts mail"
	second.run(SIGNATURES)
	site.virus_check(second.name)
	for server in second.name, SHARED:
		site.mail_check(server)
		site.calendar_check(server)
	assert site.messages(second.name) == site.messages("mail.example.org")
	site.arrival_wait(second.name, site.deliver(second.name, junk_text(101)), "Junk")
	site.webmail_check(second)
	site.machines["mail"].run("systemctl start porcupined-backup")


def tiebreaker(site):
	site.machine_install("arbiter", is_server=False)
	site.follow(SECTIONS["A tiebreaker"])
	assert site.machines["mail"].ask("cluster status")["survives"] == 1


def failures(site):
	for victim, survivor in itertools.permutations((site.machines["mail"], site.machines["mail2"])):
		machine_kill(victim.host)
		mark = wait_for("a delivery", lambda: site.deliver(survivor.name), interval=1)
		site.arrival_wait(SHARED, mark)
		site.mail_check(survivor.name)
		site.calendar_check(survivor.name)
		site.virus_check(survivor.name)
		site.webmail_check(survivor)
		victim.boot()
		wait_for("a healthy cluster", lambda: victim.ask("cluster status").get("healthy"), interval=1)
		site.arrival_wait(victim.name, mark)
		site.webmail_check(victim)


STEPS = (installation, first_mail, accounts, calendar, webmail, scanner, junk, backup, second_server, tiebreaker,
	 failures)

if __name__ == "__main__":
	with Site(*sys.argv[1:]) as site:
		for step in STEPS:
			print(f"== {step.__name__}", flush=True)
			step(site)
			site.health_wait()
		skipped = [heading for heading, text in SECTIONS.items() if set(BLOCK.findall(text)) - site.followed]
		assert not skipped, f"sections with commands that have not run: {skipped}"
		print(f"the guide has taken {site.commands} commands")
		assert site.commands <= COMMANDS_MAX
