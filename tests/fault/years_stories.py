# SPDX-License-Identifier: GPL-2.0-or-later
"""What happens to the site of years.test. Each story is a generator that yields the weeks that it waits.

Only the code before a story's first yield administers the site. Later commands just look.
"""
import base64
import calendar
import contextlib
import email
import http.client
import itertools
import os
import re
import socket
import ssl
import subprocess
import unittest.mock

import dkim
from cryptography import x509

from osnc import require
from osnc.console import Visitor
from osnc.node import DOMAIN, PASSWORD
from years_site import DAY, HOST, HOUR, STRANGER, compose, ok

STORIES = []
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE  # this process has the true time


def story(function):
	STORIES.append(function)
	return function


def same(what, found, expected):
	require(found == expected, f"{what}: {found!r}, expected {expected!r}")


def days_left(site, certificate):
	return (calendar.timegm(certificate.not_valid_after.timetuple()) - site.clock.now()) / DAY


def certificate_read(*path):
	with open(os.path.join(*path), "rb") as file:
		return x509.load_pem_x509_certificate(file.read())


def certificate_served(node):
	with TLS.wrap_socket(socket.create_connection(("127.0.0.1", node.ports["imaps"])), server_hostname=HOST) as tls:
		return x509.load_der_x509_certificate(tls.getpeercert(True))


def submit(site, author, recipient):
	with contextlib.closing(site.node.smtp("submission")) as client:
		client.login(author, PASSWORD)
		client.sendmail(author, [recipient], compose(author, recipient, f"week {site.week}"))


@story
def machines(site):
	"""The first node never restarts. Another is away for longer than its certificate lasts, once a year."""
	for absent, crashing in itertools.cycle((site.nodes[2:], site.nodes[:1:-1])):
		yield 6
		crashing.kill()
		site.start()
		yield 5
		absent.kill()
		yield 2
		site.eventually("the replacement", lambda: site.row(absent, site.nodes[0]).get("state") == "replaced")
		site.wait("full redundancy", lambda: site.nodes[0].status().get("healthy"))
		yield 18
		site.start()
		yield 21


@story
def archive(site):
	"""Mail that is never deleted keeps its bytes, order and UIDLs."""
	accounts, sent, seen = site.accounts_add("anna", "ben", "carl", "dora"), [], {}
	site.ctl("alias", "add", f"all@{DOMAIN}", *accounts)
	while True:
		sent.append(site.send(f"all@{DOMAIN}", f"week {site.week}"))
		for account in accounts if site.week % 13 == 0 else ():
			site.wait_handed_over()
			for node in site.running:
				found = node.messages(account)
				same(f"messages of {account} on {node}", len(found), len(sent))
				require(all(map(bytes.endswith, found.values(), sent)), f"{account} has other mail on {node}")
				require(seen.get(account, {}).items() <= found.items(), f"UIDLs of {account} changed on {node}")
				seen[account] = found
		yield 1


@story
def churn(site):
	"""Most mail is read and deleted within a week."""
	account = site.account("erik")
	while True:
		text = base64.encodebytes(site.random.randbytes(400000)).replace(b"\n", b"\r\n")
		message = site.send(account, "large", text=text)
		yield 1
		with site.node.imap(account) as session:
			same("unread messages", ok(session.select()), [b"1"])
			require(ok(session.fetch("1", "BODY[]"))[0][1].endswith(message), "the large message differs")
			ok(session.store("1", "+FLAGS", "\\Deleted"))
			ok(session.expunge())


@story
def undelete(site):
	def kept():
		return site.ctl("undelete", account, "--dry-run")["messages"]

	account = site.account("finn")
	site.ctl("user", "remove", site.account("leaver"))
	site.eventually("the removed account to be kept", lambda: site.total("porcupined_undelete_accounts"))
	while True:
		site.send(account, "deleted")
		with contextlib.closing(site.node.pop3(account)) as client:
			client.dele(1)
			client.quit()
		yield 1
		same("messages kept after a week", kept(), 1)
		yield 3
		site.eventually("the end of undelete.period", lambda: not kept())
		site.eventually("the removed account to go", lambda: not site.total("porcupined_undelete_accounts"))
		yield 5


@story
def retention(site):
	"""The day in Trash counts from the first pass that sees the message."""
	account = site.account("gita")
	site.send(account, "stays")
	while True:
		with site.node.imap(account) as session:
			ok(session.append("Trash", None, None, compose(STRANGER, account, "expires")))
		same("messages in Trash", site.count(account, "Trash"), 1)
		yield 51
		site.eventually("an empty Trash", lambda: not site.count(account, "Trash"))
		same("messages in INBOX", site.count(account), 1)


@story
def own_certificates(site):
	while True:
		for node in site.running:
			site.wait(f"a peer certificate of {node}", lambda: days_left(
				site, certificate_read(node.store, "cluster", "node.crt")) > 30)
			for path in (node.store, "cluster", "ca.crt"), (node.settings["tls.certificate"],):
				require(days_left(site, certificate_read(*path)) > 5 * 365, f"{path} expires soon")
		yield 1


@story
def acme(site):
	"""The authority is down when the third certificate is due."""
	authority = site.authority
	site.ctl("acme", "enable", f"{authority.url}/dir", "--accept-terms", "--no-rsa", "--ca-file", authority.ca_file)
	while True:
		left = days_left(site, authority.issued[-1])
		require(left > 0, "the certificate has expired")
		authority.down = len(authority.issued) == 2 and left > 15
		if left < 30 and authority.down:
			site.eventually("a refused order", lambda: authority.refusals)
		elif left < 30:
			site.eventually("a renewal", lambda: days_left(site, authority.issued[-1]) > 80)
		for node in site.running:
			site.wait(f"the certificate on {node}", lambda: certificate_served(node) == authority.issued[-1])
		require(len(authority.issued) <= 1 + site.week * 7 / 60, f"{len(authority.issued)} certificates were ordered")
		yield 1


@story
def ticket_keys(site):
	"""A ticket begins with the name of its key."""
	names = set()
	while True:
		command = ["openssl", "s_client", "-tls1_2", "-connect", f"127.0.0.1:{site.nodes[0].ports['imaps']}"]
		text = subprocess.run(command, input="", capture_output=True, text=True, check=True).stdout
		name = re.search(r"TLS session ticket:\s+0000 - (.{47})", text)[1]
		require(name not in names, "the key of the TLS tickets is months old")
		names.add(name)
		yield 13


@story
def signatures(site):
	"""A retired key's record is no longer asked for, and the active key signs for ever."""
	def lookup(name, timeout=None):
		return "".join(site.dns.zone[name.decode().rstrip(".")][0][1:]).encode()

	account = site.account("hans")
	site.ctl("domain", "dkim", DOMAIN, "--force")
	site.ctl("domain", "dkim", DOMAIN, "--rotate", "--force")
	yield 4
	records = [row for row in site.ctl("domain", "dns", DOMAIN)["records"] if "._domainkey." in row["name"]]
	same("DKIM records", len(records), 1)
	site.dns.publish(records)
	while True:
		recipient = f"signed{site.week}@far.example"
		submit(site, account, recipient)
		(_, text), = site.wait("the signed message", lambda: site.relayed(recipient))
		with unittest.mock.patch("time.time", return_value=site.clock.now()):
			require(dkim.verify(text, dnsfunc=lookup), "the signature is invalid")
		yield 10


@story
def forwarding(site):
	"""An SRS address accepts bounces for 21 days, and never again."""
	site.ctl("alias", "add", f"moved@{DOMAIN}", "moved@far.example")
	for count in itertools.count():
		site.send(f"moved@{DOMAIN}", "forwarded")
		(sender, _), = site.wait("the forwarded message", lambda: site.relayed("moved@far.example")[count:])
		yield 2
		require(site.accepts(sender), "an SRS address has expired after two weeks")
		yield 2
		for sender, _ in site.relayed("moved@far.example"):
			require(not site.accepts(sender), f"the old address {sender} is valid")
		yield 6


@story
def queue(site):
	account = site.account("ivan")

	def bounces_count():
		"""An entry bounces only after the attempts that the clock's step has skipped."""
		site.node.ask("queue.retry", all=True)
		return sum(b"Action: failed" in text for text in site.node.messages(account).values())

	for count in itertools.count(1):
		submit(site, account, "busy@far.example")
		site.wait("the deferral", lambda: "later" in str(site.node.ask("queue.list")))
		yield 1
		site.eventually("the bounce", lambda: bounces_count() == count)
		site.wait("an empty queue", lambda: not site.node.ask("queue.list")["total"])
		yield 16


@story
def sieve_records(site):
	account, friend = site.account("jana"), "friend@far.example"
	script = 'require ["vacation", "duplicate"]; vacation :days 10 "away"; if duplicate :seconds 864000 { discard; }'
	site.node.ask("sieve.put", address=account, name="main", activate=True, script=script)
	for count in itertools.count(1):
		for pause in 1, 5:
			site.send(account, "again", sender=friend, name="<same@far.example>")
			site.wait("the reply and the copy", lambda: min(len(site.relayed(friend)), site.count(account)) >= count)
			yield pause
			same("replies and copies", (len(site.relayed(friend)), site.count(account)), (count, count))


@story
def mailing_list(site):
	"""Held posts expire after 14 days, and a post's address for leaving after a year."""
	def held():
		return site.ctl("list", "held", address)["held"]

	address, member = f"team@{DOMAIN}", "member@far.example"
	site.ctl("list", "create", address, "--post=members", "--owner=owner@far.example")
	site.ctl("list", "members", "add", address, member)
	for count in range(8):
		site.send(address, "post", sender=member)
		site.send(address, "held")
		site.wait("the post and the hold", lambda: site.relayed(member)[count:] and held())
		yield 1
		same("held posts after a week", len(held()), 1)
		yield 2
		same("held posts after three weeks", held(), [])
		yield 10
	same("posts", len(site.relayed(member)), 8)
	for number, members in (3, 1), (4, 0):
		post = email.message_from_bytes(site.relayed(member)[number][1])
		site.send(re.search(r"<mailto:([^?>]*)", post["List-Unsubscribe"])[1], "unsubscribe", sender=member)
		site.settle()
		site.wait(f"{members} members", lambda: len(site.ctl("list", "members", "list", address)["members"]) == members)


@story
def credentials(site):
	"""Join tokens and web sessions expire. API tokens and application passwords do not."""
	account = site.account("karl")
	token = site.node.ctl("api-token", "add", "monitor").stdout.splitlines()[-1]
	password = site.ctl("user", "app-password", "add", account, "phone")["password"]
	site.ctl("cluster", "token")
	while True:
		visitor = Visitor(site.nodes[0], "portal")
		with unittest.mock.patch("ssl.create_default_context", return_value=TLS):
			same("a login and a page", (visitor.login(account, PASSWORD), visitor.request("/")), (303, 200))
		yield 1
		with unittest.mock.patch("ssl.create_default_context", return_value=TLS):
			same("a page of an old session", visitor.request("/"), 303)
		same("join tokens", site.ctl("cluster", "tokens", "list")["tokens"], [])
		site.node.imap(account, password).logout()
		with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", site.node.ports["dashboard"], context=TLS)) as api:
			api.request("POST", "/api/v1/domain.list", "{}", {"Authorization": f"Bearer {token}"})
			same("the API's status", api.getresponse().status, 200)
		yield 16


@story
def traveller(site):
	"""Each week's new address is forgotten after 30 days."""
	def logins():
		return site.node.ask("user.login.list", address=account)["logins"]

	account, node = site.account("lena"), site.nodes[1]
	while True:
		source = f"127.1.{site.week}.1"
		with socket.create_connection(("127.0.0.1", node.ports["imap"]), source_address=(source, 0)) as client:
			client.sendall(f"a LOGIN {account} {PASSWORD}\r\nb LOGOUT\r\n".encode())
			require(b"\na OK" in client.makefile("rb").read(), "the login has failed")
		site.wait("the login's record", lambda: source in str(logins()))
		same("logins in the history", len(logins()), min(site.week + 1, 5))
		if site.week % 52 == 36:
			node.stop()
			known = os.path.getsize(os.path.join(node.store, "known-clients")) // 16
			site.start()
			require(5 <= known <= 5 + len(site.ctl("user", "list")["users"]), f"{known} clients are known")
		yield 1


@story
def trace(site):
	"""Every node gets enough events to overwrite those of the first day."""
	account = site.account("mona")
	while True:
		name = f"<{site.week}@far.example>"
		site.send(account, "traced", name=name)
		events = site.wait("the trace", lambda: site.node.ask("trace", key=name)["events"])
		require(all(abs(event["time"] - site.clock.now()) < HOUR for event in events), f"wrong times in {events}")
		if site.week == 104:
			same("events of the first day", site.node.ask("trace", key="<0@far.example>")["events"], [])
		for _ in site.running:
			site.send(account, "filler", name=f"<{'x' * 200}@far.example>")
		yield 1


@story
def counters(site):
	"""32 bits of milliseconds would wrap every seven weeks."""
	node, before = site.nodes[0], {}
	while True:
		rows = re.findall(r"(?m)^(\w+_(?:total|count|sum)(?:{.*})?) (\S+)$", node.get("/metrics")[1])
		values = {name: float(value) for name, value in rows}
		require(values, "no counter found")
		same("counters that fell", [name for name, value in values.items() if value < before.get(name, 0)], [])
		require(abs(node.ask("status")["uptime"] - (site.clock.now() - site.founded)) < HOUR, "the uptime is wrong")
		before = values
		yield 4
