# SPDX-License-Identifier: GPL-2.0-or-later
"""The data that release 0.3.0 has added, for cluster.test: shares, roles, tokens, presets, renames and kept mail."""
import re

from node import imap, ok, smtp

BOSS, DEPUTY, RENAMED, LEAVER, SUSPENDED = (f"{name}@example.org" for name in
					    ("boss", "deputy", "new", "leaver", "idle"))
PASSWORD = "another secret"
SECRETS = "secrets.txt"  # the application password and the API token, which the nodes generate
QUERIES = ("role list", "api-token list", "route list", "user master list", f"share list {BOSS}",
	   f"user app-password list {BOSS}", f"user vacation show {BOSS}", f"user forward show {RENAMED}",
	   f"user limit {BOSS}", f"user grant {DEPUTY}", "user list --removed",
	   f"undelete --dry-run {BOSS}")


def subjects(client, mailbox="INBOX"):
	ok(client.select(mailbox, readonly=True))
	rows = ok(client.fetch("1:*", "(BODY.PEEK[HEADER])"))
	return sorted(re.search(rb"Subject: (.*)\r", row[1])[1].decode() for row in rows if isinstance(row, tuple))


def organisation_fill(node, host):
	node.ctl("cluster", "set", "imap.acl", "true")
	node.ctl("cluster", "set", "undelete.period", "14d")
	for address in (BOSS, DEPUTY, "old@example.org", LEAVER, SUSPENDED):
		node.add(address, PASSWORD)
		with smtp(host) as client:
			for subject in ("first", "second"):
				client.sendmail("sender@example.net", [address], f"Subject: {subject}\r\n\r\ntext\r\n")
	with imap(BOSS, PASSWORD, host) as client:
		ok(client.select())
		ok(client.store("1", "+FLAGS", r"(\Deleted)"))
		ok(client.expunge())
	node.ctl("user", "remove", LEAVER)
	node.ctl("user", "rename", "old@example.org", RENAMED)
	node.ctl("user", "forward", "set", RENAMED, DEPUTY)
	node.ctl("user", "vacation", "set", BOSS, "-", stdin="I am away.\n")
	node.ctl("user", "suspend", SUSPENDED)
	node.ctl("user", "master", "add", DEPUTY)
	node.ask("user.limit", address=BOSS, per_hour=17)
	node.ctl("user", "grant", DEPUTY, BOSS)
	node.ctl("share", "add", "--read-only", BOSS, DEPUTY)
	node.ctl("role", "set", BOSS, "administrator")
	node.ctl("route", "add", "partner.example", "relay.partner.example:2525")
	with open(SECRETS, "x", encoding="ascii") as file:
		print(node.json("user", "app-password", "add", BOSS, "phone")["password"], file=file)
		print(node.json("api-token", "add", "billing")["token"], file=file)


def organisation_read(node):
	return {words: node.json(*words.split()) for words in QUERIES}


def organisation_use(node, host):
	"""The secrets still open the same doors, and the kept mail returns."""
	with open(SECRETS, encoding="ascii") as file:
		password, token = file.read().split("\n")[:2]
	answers = {"token": node.token_verify(token)}
	for address in (BOSS, LEAVER):
		node.ctl("undelete", address)
	for address, secret in ((BOSS, password), (LEAVER, PASSWORD), (RENAMED, PASSWORD)):
		with imap(address, secret, host) as client:
			answers[address] = subjects(client)
	with imap(DEPUTY, PASSWORD, host) as client:
		names = [row.decode().split('"/" ', 1)[1] for row in ok(client.list())]
		answers["shared"] = {name: subjects(client, name) for name in names if BOSS in name and "INBOX" in name}
	return answers
