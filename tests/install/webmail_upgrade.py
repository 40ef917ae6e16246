# SPDX-License-Identifier: GPL-2.0-or-later
"""apt upgrades a cluster with the webmail of 0.6.0, takes it back and upgrades it again.

Once the upgrade is finished, the data outlives its server. The old backup restores too.

usage: webmail_upgrade.py TREE
"""
import base64
import contextlib
import shutil
import smtplib
import sys

from container import Machine, machine_kill
from osnc import webmail_forms as forms
from osnc.wait import wait_for
from osnc.webmail import Reader
from webmail_failover import ANNA, BEN, PASSWORD, WEBMAIL, Site, messages

URL, ZOE, SIGNATURE = f"https://{WEBMAIL}/", "zoe@client.example", "Grüße,\nAnna"
BACKUP = "/var/backups/porcupine"


@contextlib.contextmanager
def login(server):
	with contextlib.closing(Reader(URL, server.address)) as reader:
		wait_for("the login page", lambda: reader.request(URL) and reader.is_at_login(), interval=1)
		yield reader.login(ANNA, PASSWORD)


def data_add(anna):
	forms.cards_import(anna, f"BEGIN:VCARD\nVERSION:3.0\nFN:Zoe\nEMAIL:{ZOE}\nPHOTO;ENCODING=b:{forms.PHOTO}\nEND:VCARD\n")
	forms.group_add(anna, "Käufer", forms.contacts(anna)[ZOE])
	forms.identity_form(anna).set("_signature", SIGNATURE).submit()


def step_add(site, anna, steps, name):
	"""Each release stores a contact and a message, which all later ones must have."""
	steps.append(f"{name}@client.example")
	forms.cards_import(anna, f"BEGIN:VCARD\nVERSION:3.0\nFN:{name}\nEMAIL:{steps[-1]}\nEND:VCARD\n")
	with smtplib.SMTP_SSL(site.servers[0].address) as client:
		client.login(ANNA, PASSWORD)
		client.sendmail(ANNA, [BEN], f"From: {ANNA}\r\nSubject: {name}\r\n\r\n{steps[-1]}\r\n")
	data_check(anna, steps)
	for server in site.servers:
		mail_check(server, steps)


def mail_check(server, steps):
	wait_for("the mail", lambda: [text.split()[-1].decode() for text in messages(server, BEN, "INBOX")] == steps)


def data_check(anna, steps=()):
	assert sorted(anna.contacts()) == sorted([ZOE, *steps]) and forms.groups(anna) == {"Käufer": [ZOE]}
	anna.page("addressbook", "photo", source=0, cid=forms.contacts(anna)[ZOE])
	assert anna.body == base64.b64decode(forms.PHOTO)
	assert forms.signatures(anna) == [(ANNA, SIGNATURE)]


def packages_upgrade(site):
	first, second = site.servers
	for machine in site.arbiter, second, first:
		machine.run("apt upgrade >/run/apt.log")
		site.redundancy_wait()
	assert not first.run("systemctl list-units --all --no-legend '*upkeep*'; find /etc/systemd -name '*upkeep*'")
	assert "still in a database" in first.run("porcupinectl upgrade status")


def packages_return(site):
	first, second = site.servers
	for machine, names in (first, "porcupined{,-webmail}"), (second, "porcupined"), (site.arbiter, "porcupined"):
		machine.run(f"apt install --allow-downgrades /srv/previous/{names}_*.deb >/run/apt.log")
		assert "0.6.0" in machine.run("porcupinectl --version")
		site.redundancy_wait()
	first.run("systemctl is-active porcupined-webmail-upkeep.timer; systemctl start porcupined-webmail-upkeep")


def upgrade(site):
	first, second = site.servers
	steps = []
	first.run(f"apt install /srv/previous/porcupined-webmail_*.deb >/run/apt.log; porcupinectl webmail enable {WEBMAIL}")
	with login(first) as anna:
		data_add(anna)
		data_check(anna)
		first.run("systemctl start porcupined-backup")
		shutil.copytree(first.file(BACKUP), site.scratch / "backup")
		packages_upgrade(site)
		step_add(site, anna, steps, "upgraded")
	for change, name in (packages_return, "returned"), (packages_upgrade, "again"):
		change(site)
		with login(first) as anna:
			step_add(site, anna, steps, name)
	first.run(f"rm {BACKUP}/webmail.sql; systemctl start porcupined-backup; grep -q {ZOE} {BACKUP}/webmail.sql")

	second.run("apt install porcupined-webmail >/run/apt.log; porcupinectl upgrade finish")
	wait_for("the move", lambda: "webmail" not in second.run("porcupinectl upgrade status"), interval=1)
	site.webmail_share()
	assert not first.run("systemctl --failed --no-legend")
	machine_kill(first.host)
	with login(second) as anna:
		data_check(anna, steps)
	mail_check(second, steps)


def restore(site):
	server = Machine(site, "mail3")
	shutil.copytree(site.scratch / "backup", server.file(BACKUP))
	server.run(f"""apt install porcupined-webmail >/run/apt.log
		porcupinectl restore {BACKUP} --all
		/usr/share/porcupined-webmail/database load {BACKUP}
		porcupinectl webmail enable {WEBMAIL}""")
	with login(server) as anna:
		data_check(anna)


if __name__ == "__main__":
	with Site(sys.argv[1]) as site:
		site.cluster_form("/srv/previous/porcupined_*.deb")
		upgrade(site)
		restore(site)
