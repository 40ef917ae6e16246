# SPDX-License-Identifier: GPL-2.0-or-later
"""The site of the webmail's installation test: a machine with the mail server, a DNS server and an ACME authority."""
import contextlib
import imaplib
import json
import pathlib
import shlex
import smtplib
import subprocess

from container import disk_create, machine_boot
from osnc import TOP, dns, guide
from osnc.pebble import Pebble
from osnc.wait import wait_for
from osnc.webmail import Reader

ADDRESS, HOST, URL = "192.0.2.1", "mail.example.org", "https://webmail.example.org/"
PASSWORD = "tram kettle orbit lamp"
SECTIONS = guide.sections_read(f"{TOP}/Documentation/guide/webmail.md")
PEERS = 2, 3, 4
# A further node on the same machine, with a copy of the shipped unit.
PEER_START = r"""
mkdir /etc/node$n
{
	echo "hostname = \"node$n.example.org\"; cluster.listen = \"127.0.0.1:703$n\"; metrics.listen = \"\";"
	echo "store.path = \"/var/lib/node$n/store\"; control.path = \"/run/node$n/control\";"
	echo "tls = { certificate = \"/var/lib/node$n/tls.crt\"; key = \"/var/lib/node$n/tls.key\"; };"
	echo "webmail.directory = \"/run/node$n/absent\";"
	printf '%s.listen = [];\n' smtp lmtp submission submissions pop3 pop3s imap imaps
} >/etc/node$n/porcupined.conf
sed "s/Directory=porcupine$/Directory=node$n/; s|sbin/porcupined|& --config /etc/node$n/porcupined.conf|" \
	/lib/systemd/system/porcupined.service | grep -v ^Restart= >/etc/systemd/system/node$n.service
systemctl start node$n
porcupinectl --socket /run/node$n/control cluster join mail.example.org:7025 "$(porcupinectl cluster token)"
"""


class Site:
	"""Needs network and mount namespaces of its own."""

	def __init__(self, stack, tree, scratch):
		self.tree, self.scratch = tree, pathlib.Path(scratch)
		self.disk = stack.enter_context(contextlib.ExitStack())
		self.machine = stack.enter_context(contextlib.ExitStack())
		subprocess.run(["sh", "-c", f"ip link set lo up && ip address add {ADDRESS} dev lo"], check=True)
		(self.scratch / "hosts").write_text(f"127.0.0.1 localhost\n{ADDRESS} {HOST} webmail.example.org\n")
		subprocess.run(["mount", "--bind", self.scratch / "hosts", "/etc/hosts"], check=True)
		hosts = HOST, *(f"node{n}.example.org" for n in PEERS)
		self.names = dns.Names({name: [("A", ADDRESS)] for name in hosts}, ADDRESS, 53, tcp=True)
		self.pebble = Pebble(scratch, self.names.address)
		stack.callback(self.pebble.close)

	def machine_replace(self):
		"""Boots a new machine, and installs the mail server on it."""
		self.machine.close()
		self.disk.close()
		self.root = self.disk.enter_context(disk_create(self.tree))
		self.reboot()
		self.file("/etc/hosts").write_text(f"127.0.0.1 localhost\n{ADDRESS} {HOST} mail\n")
		self.file("/etc/resolv.conf").write_text(f"nameserver {ADDRESS}\n")
		for name, path in ("pebble", self.pebble.ca_file), ("root", self.pebble.root_file):
			self.file(f"/usr/local/share/ca-certificates/{name}.crt").write_text(pathlib.Path(path).read_text())
		self.run("update-ca-certificates; apt install porcupined swaks >/run/apt.log")

	def reboot(self):
		self.machine.close()
		self.host = self.machine.enter_context(machine_boot(self.root))
		self.machine.push(lambda error, *_: error and self.journal_print())
		self.run("export DEBIAN_FRONTEND=noninteractive")

	def journal_print(self):
		subprocess.run([*self.host.shell.args[:3], "journalctl", "--no-pager", "-n", "100"], check=False)

	def file(self, path):
		return self.root / path.lstrip("/")

	def run(self, commands):
		self.host.run(commands)
		return "\n".join(self.host.printed).strip()

	def ask(self, *words):
		self.host.run(f"porcupinectl --json {shlex.join(words)} >/var/tmp/answer")
		return json.loads(self.file("/var/tmp/answer").read_text())

	def follow(self, heading):
		self.host.blocks_follow(SECTIONS[heading])

	def domain_create(self):
		self.names.publish(dns.records_parse(self.run("porcupinectl setup example.org admin@example.org")))
		self.run(f"porcupinectl acme enable {self.pebble.url} --accept-terms")

	def cluster_form(self):
		self.run("porcupinectl cluster init; porcupinectl cluster set cluster.shards_per_node 2")
		for n in PEERS:
			self.run(f"n={n}{PEER_START}")
		wait_for("several shards", lambda: len(self.ask("cluster", "status")["shards"]) > 1, interval=1)
		self.balance_wait()

	def balance_wait(self):
		wait_for("a balanced cluster", lambda: self.ask("cluster", "status")["balanced"], interval=1)

	def accounts_add(self, *addresses):
		for address in addresses:
			self.run(f"echo {PASSWORD} | porcupinectl user add {address} >/dev/null")

	def deliver(self, recipients, message):
		with smtplib.SMTP("127.0.0.1", 25, "client.example") as client:
			client.sendmail("zoe@client.example", recipients, message)

	def messages(self, address, mailbox="INBOX"):
		with imaplib.IMAP4_SSL(HOST) as client:
			client.login(address, PASSWORD)
			count = int(client.select(mailbox, readonly=True)[1][0])
			return [client.fetch(str(n + 1), "BODY.PEEK[]")[1][0][1] for n in range(count)]

	def reader(self, address):
		reader = Reader(URL, ADDRESS)
		self.machine.callback(reader.close)
		return reader.login(address, PASSWORD)

	def webmail_memory(self):
		"""Returns the proportional and the resident size of the webmail's processes, in bytes."""
		sums = {"Pss:": 0, "Rss:": 0}
		for unit in self.host.cgroup.glob("system.slice/porcupined-webmail*.service"):
			for pid in (unit / "cgroup.procs").read_text().split():
				with contextlib.suppress(OSError):
					words = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().split()
					for name in sums.keys() & words:
						sums[name] += int(words[words.index(name) + 1]) << 10
		return sums["Pss:"], sums["Rss:"]
