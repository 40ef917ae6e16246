# SPDX-License-Identifier: GPL-2.0-or-later
"""What tests of outgoing mail share: sessions that hand it in, the queue, reports, and cases that run beside each other."""
import concurrent.futures
import contextlib
import email
import email.policy
import imaplib
import inspect
import json
import smtplib
import subprocess
import sys
import tempfile

import server
from elsewhere import QUICK, World
from osnc import require
from osnc.topology import TOPOLOGY
from osnc.wait import wait_for
from stock import ANNA

BERT = f"bert@{server.DOMAIN}"
TEXT = "Subject: {}\r\nFrom: <{}>\r\n\r\n.\r\n..\r\nGrüße\r\n"


def session(node, port="submission", address=ANNA):
	"""A session of the library, logged in."""
	if port == "submissions":
		client = smtplib.SMTP_SSL("127.0.0.1", node.ports[port], "client.example", timeout=60, context=server.untrusting())
	else:
		client = smtplib.SMTP("127.0.0.1", node.ports[port], "client.example", timeout=60)
		client.starttls(context=server.untrusting())
	client.login(address, node.passwords[address])
	return client


def send(node, recipients, subject="x", sender=ANNA, options=("BODY=8BITMIME",)):
	with session(node, address=sender) as client:
		client.sendmail(sender, recipients, TEXT.format(subject, sender).encode(), mail_options=options)


def queue(node, *more):
	def complete():
		listing = json.loads(node.ask("--json", "queue", "list", *more))
		return not listing.get("unreadable_queues") and listing

	return wait_for("a leader of every queue", complete)


def empty(node):
	wait_for("an empty queue", lambda: not node.front.ask("queue.list")["total"] and not queue(node)["total"])


def await_tries(node):
	"""Until all that waits has been tried, or nothing waits."""
	wait_for("a try", lambda: all(e.get("tries") for e in queue(node)["entries"]))


def report(node, address=ANNA):
	"""The one notification in a mailbox, read by IMAP and taken away: (whole message, [fields of each recipient])."""
	with imaplib.IMAP4_SSL("127.0.0.1", node.ports["imaps"], ssl_context=server.untrusting(), timeout=60) as client:
		client.login(address, node.passwords[address])
		found = []

		def look():
			client.select()
			found[:] = client.search(None, "ALL")[1][0].split()
			return found

		wait_for("a report", look)
		require(len(found) == 1, f"{len(found)} messages instead of one report")
		text = client.fetch("1", "(BODY[])")[1][0][1]
		client.store("1", "+FLAGS", r"(\Deleted)")
		client.expunge()
	whole = email.message_from_bytes(text, policy=email.policy.default)
	require(whole["Return-Path"] == "<>" and whole["Auto-Submitted"] == "auto-replied", f"a report that is none:\n{text.decode()}")
	require(whole.get_content_type() == "multipart/report", whole.get_content_type())
	note, status, header = whole.iter_parts()
	require(note.get_content_type() == "text/plain" and header.get_content_type() == "text/rfc822-headers", "the parts of a report")
	return whole, status.get_payload()[1:]


@contextlib.contextmanager
def settled(settings=QUICK, **options):
	"""A world whose node goes by these settings of the queue. It must end well."""
	with tempfile.TemporaryDirectory() as folder, World(folder, settings, **options) as world:
		yield world


def queue_settings(**settings):
	"""Marks a case whose world has these settings of the queue, instead of QUICK."""
	def mark(case):
		case.settings = settings
		return case
	return mark


def run_case(name, case):
	"""True if it is good. A case without a parameter makes its worlds itself."""
	if not inspect.signature(case).parameters:
		case()
		print(f"ok {name}")
		return True
	with settled(getattr(case, "settings", QUICK), topology=getattr(case, "topology", TOPOLOGY)) as world:
		world.node.ask("alias", "add", f"info@{server.DOMAIN}", ANNA, BERT)
		if server.attempt(name, case, world, world.node):
			return True
		world.node.cluster.close()
		return False


def run_alone(name):
	"""In a process of its own: most of the time a case waits. Its last line if it is bad."""
	done = subprocess.run([sys.executable, "-B", sys.argv[0], name], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
	print(done.stdout, end="", flush=True)
	return done.returncode and (done.stdout.strip().splitlines() or [f"FAIL {name}: status {done.returncode}"])[-1]


def main(names):
	"""Runs the functions case_NAME among names: those that the command line wants, or all."""
	cases = server.cases_wanted(names)
	wanted = list(cases)
	if len(wanted) == 1:
		return 0 if run_case(wanted[0], cases[wanted[0]]) else 1
	with concurrent.futures.ThreadPoolExecutor(4) as pool:
		bad = [line for line in pool.map(run_alone, wanted) if line]
	print(*bad, sep="\n")
	return 1 if bad else 0
