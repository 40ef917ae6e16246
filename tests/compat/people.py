# SPDX-License-Identifier: GPL-2.0-or-later
"""The data that release 0.4.0 has added, for cluster.test: groups, names, leavers, domain limits and the history."""
import contextlib
import http.client
import pathlib
import urllib.parse

from node import TLS, imap, ok, smtp
from osnc.wait import wait_for

DOMAIN, ENDED = "staff.example", "ended.example"
ANNA, BERT, LEFT, REMOVED, PURGED, GROUP = (f"{name}@{DOMAIN}" for name in
					    ("anna", "bert", "left", "removed", "purged", "board"))
PASSWORD = "a third secret"
PORTAL_PORT = 8443
PEOPLE_SECRETS = "people-secrets.txt"  # the expiring API token and the reset link, which the nodes generate
QUERIES = ("group list", f"group show {GROUP}", f"domain limit {DOMAIN}", "user search oberg", f"user show {ANNA}",
	   f"user show {LEFT}", f"user app-password list {ANNA}", "history", f"history {DOMAIN}", f"history {ANNA}")


def segments_contain(node, text):
	"""Searches those of all nodes."""
	return any(text in path.read_bytes() for path in pathlib.Path(node.directory).parent.rglob("*.seg"))


def people_fill(node, host):
	node.ctl("cluster", "set", "history.period", "400d")
	for domain in DOMAIN, ENDED:
		node.ctl("domain", "add", domain)
	node.ctl("domain", "remove", "--force", ENDED)
	for address in ANNA, BERT, LEFT, REMOVED, PURGED:
		node.add(address, PASSWORD, "--quota=1G")
	node.ctl("domain", "limit", "--accounts=17", "--per-day=170", DOMAIN)
	node.ctl("user", "name", ANNA, "Anna Öberg")
	node.ctl("group", "add", "--sender=members", "--sender=@partner.example", GROUP, ANNA, BERT, LEFT, REMOVED)
	node.ctl("share", "add", ANNA, GROUP)
	node.ctl("user", "leave", f"--forward={BERT}", "--reply=I have left.", f"--share-with={BERT}", LEFT)
	node.ctl("user", "remove", REMOVED)
	node.ctl("user", "remove", "--purge", PURGED)
	for verb in "add", "remove":
		node.ctl("user", "app-password", verb, ANNA, "phone")
	node.ctl("secrets", "rotate")
	with imap(ANNA, PASSWORD, host) as client:
		ok(client.create("Trash"))
		ok(client.append("Trash", None, None, b"Subject: unwanted\r\n\r\ntext\r\n"))
	node.ctl("cluster", "set", "retention.trash", "180s")  # the interval of the passes follows it
	wait_for("the mark of Trash", lambda: segments_contain(node, b"retention/since"), interval=1)
	node.ctl("cluster", "set", "retention.trash", "30d")
	with open(PEOPLE_SECRETS, "x", encoding="ascii") as file:
		print(node.json("api-token", "add", "--lifetime=90d", "expiring")["token"], file=file)
		print(node.json("user", "reset", BERT)["url"], file=file)


def people_read(node):
	return {words: node.json(*words.split()) for words in QUERIES}


def recipient_status(host, sender, recipient):
	with smtp(host) as client:
		client.ehlo()
		client.mail(sender)
		return client.rcpt(recipient)[0]


def link_status(host, link):
	url = urllib.parse.urlsplit(link)
	with contextlib.closing(http.client.HTTPSConnection(host, PORTAL_PORT, context=TLS)) as connection:
		connection.request("GET", f"{url.path}?{url.query}")
		return connection.getresponse().status


def people_use(node, host):
	"""The token and the link are valid, the group limits its senders, and a restored account rejoins the group."""
	with open(PEOPLE_SECRETS, encoding="ascii") as file:
		token, link = file.read().split()
	answers = {"token": node.token_verify(token), "link": link_status(host, link)}
	for sender in "sender@partner.example", "sender@example.net":
		answers[sender] = recipient_status(host, sender, GROUP)
	node.ctl("undelete", REMOVED)
	answers["group"] = node.json("group", "show", GROUP)
	with imap(BERT, PASSWORD, host) as client:
		answers["shared"] = sorted(row.decode().split('"/" ', 1)[1] for row in ok(client.list()) if b"INBOX" in row)
	return answers
