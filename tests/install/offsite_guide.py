# SPDX-License-Identifier: GPL-2.0-or-later
"""The drill of the backup guide for a lost server room, with installed packages, systemd's timers and SFTP.

Two servers back up while mail arrives, and are destroyed during an upload. Two new machines then restore the site.

usage: offsite_guide.py TREE
"""
import contextlib
import imaplib
import itertools
import os
import re
import smtplib
import sys
import threading
import time

from container import Lan, Machine, machine_kill
from osnc import TOP, guide
from osnc.wait import wait_for
from osnc.webmail import Reader

SECTIONS = guide.sections_read(f"{TOP}/Documentation/guide/backup.md")
PASSWORD = "tram kettle orbit lamp"
ACCOUNTS = [f"{name}@example.org" for name in ("anna", "ben", "carl")]
SERVERS = "mail1", "mail2"
CONTACT = "friend@example.net"
TIMER_RUNS = 3
# The drop-ins shorten the interval and log the runs. The service's command stays that of the packages.
UNITS_ADAPT = r"""
mkdir /etc/systemd/system/porcupined-backup{.service,-frequent.timer}.d
printf '%s\n' [Timer] OnCalendar= 'OnCalendar=*:*:0/10' \
	>/etc/systemd/system/porcupined-backup-frequent.timer.d/drill.conf
printf '%s\n' [Service] 'ExecStartPre=sh -c "date +began=%%s.%%N >>/var/tmp/runs"' \
	'ExecStartPost=sh -c "echo good >>/var/tmp/runs"' >/etc/systemd/system/porcupined-backup.service.d/drill.conf
systemctl daemon-reload
"""
VAULT_INSTALL = """
apt install openssh-server >/run/apt.log
install -d -o backup /srv/backup /srv/backup/.ssh
usermod --home /srv/backup --shell /bin/sh backup
ssh-keygen -q -t ed25519 -N '' -f /root/key
cp /root/key.pub /srv/backup/.ssh/authorized_keys
systemctl start ssh
"""


class Site(Lan):
	def __init__(self, tree):
		super().__init__(tree)
		self.servers = {}

	def vault_create(self):
		self.vault = Machine(self, "vault")
		self.vault.run(VAULT_INSTALL)

	def servers_create(self):
		self.servers = {name: Machine(self, name) for name in SERVERS}
		for server in self.servers.values():
			server.run("apt install porcupined >/run/apt.log")
		first = self.servers["mail1"]
		first.run("apt install restic openssh-client >/run/apt.log; mkdir -p -m 700 /root/.ssh")
		first.file("/root/.ssh/id_ed25519").write_text(self.vault.file("/root/key").read_text())
		first.run("chmod 600 /root/.ssh/id_ed25519; ssh-keyscan vault.example.org >/root/.ssh/known_hosts")
		return first

	def balance_wait(self):
		def is_balanced():
			status = self.servers["mail1"].ask("cluster status")
			return status.get("healthy") and status.get("balanced") and len(status["nodes"]) == len(SERVERS)

		wait_for("a balanced cluster", is_balanced, interval=0.5)

	def follow(self, heading):
		"""Leaves out mail3, as the guide says."""
		print(f"== {heading}", flush=True)
		for kind, text in re.findall(r"^```(sh|output)\n(.*?)^```$", SECTIONS[heading], re.M | re.S):
			if kind == "output":
				assert self.servers["mail1"].host.has_printed(text), text
				continue
			if "porcupinectl restore" in text:
				self.balance_wait()
			for name in re.findall("|".join(SERVERS), text.splitlines()[0]):
				self.block_run(self.servers[name], text)

	@contextlib.contextmanager
	def reader_open(self):
		with self.outside.entered():
			reader = Reader("https://webmail.example.org/", self.servers["mail1"].address)
			with contextlib.closing(reader):
				yield reader.login(ACCOUNTS[0], PASSWORD)

	def webmail_wait(self):
		first = self.servers["mail1"]
		wait_for("the webmail", lambda: "answers" in first.run("porcupinectl webmail show || true"), interval=1)

	def bodies_read(self, name):
		"""Returns (account, body) for each message. The sender is unproven, so its mail may be in Junk."""
		found = []
		for account in ACCOUNTS:
			with self.outside.entered(), imaplib.IMAP4_SSL(self.servers[name].address) as client:
				client.login(account, PASSWORD)
				for mailbox in "INBOX", "Junk":
					if int(client.select(mailbox, readonly=True)[1][0]):
						found += [(account, body) for _, body in client.fetch("1:*", "BODY.PEEK[TEXT]")[1][::2]]
		return found


class Sender(threading.Thread):
	"""Sends to both servers in turn, until it is stopped."""

	def __init__(self, site):
		super().__init__(daemon=True)
		self.outside, self.addresses = site.outside, [server.address for server in site.servers.values()]
		self.acknowledged, self.errors, self.stopped = {}, [], threading.Event()

	def run(self):
		for account, address in zip(itertools.cycle(ACCOUNTS), itertools.cycle(self.addresses)):
			body = os.urandom(6000).hex("\n", 32).replace("\n", "\r\n").encode() + b"\r\n"
			try:
				with self.outside.entered(), smtplib.SMTP(address, 25, "client.example", timeout=120) as client:
					client.sendmail("zoe@client.example", [account], b"From: zoe@client.example\r\n\r\n" + body)
					self.acknowledged[account, body] = time.time()
			except OSError as error:
				self.errors.append(error)
			if self.stopped.wait(0.1):
				return


def good_runs(server):
	"""Returns the times at which they began. The file can also be read after the machine's end."""
	path = server.file("/var/tmp/runs")
	return list(map(float, re.findall(r"began=(.*)\ngood", path.read_text() if path.exists() else "")))


def runs_wait(server, count):
	since = time.time()
	for number in range(count):
		wait_for("a good run of the timer", lambda: sum(began > since for began in good_runs(server)) > number)


def restic_is_running(server):
	for pid in (server.host.cgroup / "system.slice/porcupined-backup.service/cgroup.procs").read_text().split():
		with open(f"/proc/{pid}/comm", encoding="ascii") as file:
			if file.read() == "ssh\n":
				return True
	return False


def upload_wait(server):
	def is_uploading():
		with contextlib.suppress(OSError):
			return restic_is_running(server)

	wait_for("an upload", is_uploading)


def site_create(site):
	first = site.servers_create()
	first.run("porcupinectl domain add example.org; porcupinectl cluster init")
	for account in ACCOUNTS:
		first.run(f"echo {PASSWORD} | porcupinectl user add {account}")
	site.block_run(first, "porcupinectl cluster token")
	site.block_run(site.servers["mail2"], "porcupinectl cluster join mail1.example.org:7025 TOKEN")
	site.balance_wait()
	first.run("apt install porcupined-webmail >/run/apt.log; porcupinectl webmail enable webmail.example.org")
	site.webmail_wait()
	assert "OnCalendar=*-*-* *:00/15:00 " in first.run("systemctl show -P TimersCalendar porcupined-backup-frequent.timer")
	assert first.run("systemctl is-enabled porcupined-backup-frequent.timer || true") == "disabled"
	first.run(UNITS_ADAPT)
	return first


def site_operate(site):
	"""Returns the messages that must survive, and restic's password."""
	first = site_create(site)
	sender = Sender(site)
	sender.start()
	for heading in "Nightly backups", "Generations in another place", "Backups every 15 minutes":
		site.follow(heading)
	with site.reader_open() as reader:
		reader.contact_add(CONTACT)
	# An editor on Windows saves both files.
	first.run(r"sed -i '1s/^/\xef\xbb\xbf/; s/$/\r/' /etc/default/porcupined-backup /etc/porcupine/offsite.conf")
	runs_wait(first, TIMER_RUNS)
	assert not first.ask("status")["backup"]["failed"]
	upload_wait(first)

	assert not sender.errors, sender.errors
	for server in site.servers.values():
		machine_kill(server.host)
	lost_at = time.time()
	sender.stopped.set()
	began = good_runs(first)[-1]
	times = dict(sender.acknowledged)
	needed = {message for message, at in times.items() if at < began}
	assert any(good_runs(first)[-2] < at < began for at in times.values()) and len(needed) < len(times)
	print(f"{len(times)} messages, {len(needed)} before the last good run; the loss came {lost_at - began:.0f} s later")
	return needed, first.file("/etc/restic-password").read_text()


def site_rebuild(site, needed, password):
	first = site.servers_create()
	first.run("apt install porcupined-webmail >/run/apt.log")
	first.file("/etc/restic-password").write_text(password)
	for heading in "Backup from restic", "Loss of the whole cluster":
		site.follow(heading)
	for name in SERVERS:
		found = site.bodies_read(name)
		assert len(found) == len(set(found)), "a message has returned twice"
		assert needed <= set(found), f"{name} lacks {len(needed - set(found))} of {len(needed)} messages"
	print(f"{len(found)} messages have returned")

	site.webmail_wait()
	with site.reader_open() as reader:
		assert reader.contacts() == [CONTACT]

	first.run(UNITS_ADAPT)
	site.follow("Backups of a rebuilt site")
	runs_wait(first, 1)
	first.run("apt remove porcupined >/run/apt.log")
	assert "porcupined-backup" not in first.run("systemctl list-units --type=timer --state=active")


if __name__ == "__main__":
	with Site(sys.argv[1]) as site:
		site.vault_create()
		site_rebuild(site, *site_operate(site))
