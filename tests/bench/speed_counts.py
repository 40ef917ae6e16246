# SPDX-License-Identifier: GPL-2.0-or-later
"""The stage "counts" of tests/bench/speed: wake-ups and system calls per operation, which repeat on a busy machine."""
import collections
import contextlib
import ctypes
import functools
import itertools
import os
import pathlib
import poplib
import random
import re
import smtplib
import struct
import subprocess
import time

import signedmail
from imapmail import Session
from mailserver import DOMAIN, PASSWORD
from osnc import require
from osnc.network import libc
from speed_site import TLS, message_send, server_of, site_open, transaction_send, verdicts_check

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
SMALL, ORDINARY, LARGE = 4000, 75000, 1000000
SPREAD_ACCOUNTS = 16
WARM_UP = 4  # operations


@functools.cache
def tracepoint_find():
	"""Returns the ID of the entry to system calls. Without systemd, a machine may not have mounted tracefs."""
	script = 'mountpoint -q "$0" || mount -t tracefs tracefs "$0"; cat "$0/events/raw_syscalls/sys_enter/id"'
	return int(subprocess.check_output(["unshare", "--mount", "sh", "-ec", script, "/sys/kernel/tracing"]))


def counter_open(thread):
	"""Returns a descriptor that counts the system calls of the thread, and of those that it starts."""
	tracepoint, inherit = 2, 2
	attributes = struct.pack("IIQ24xQ16x", tracepoint, 64, tracepoint_find(), inherit)
	descriptor = libc.syscall(PERF_EVENT_OPEN[os.uname().machine], attributes, thread, -1, -1, ctypes.c_long(0))
	if descriptor < 0:
		raise OSError(ctypes.get_errno(), "perf_event_open: " + os.strerror(ctypes.get_errno()))
	return descriptor


def threads_read(site):
	"""Returns {(process, thread, name): voluntary context switches}."""
	found = collections.Counter()
	for pid in site.group.processes():
		for path in pathlib.Path(f"/proc/{pid}/task").glob("*/status"):
			with contextlib.suppress(FileNotFoundError, ProcessLookupError):
				name, count = re.findall(r"(?m)^(?:Name|voluntary_ctxt_switches):\t(.*)", path.read_text())
				found[int(pid), int(path.parent.name), name] = int(count)
	return found


def events_count(site, action):
	"""Returns the wake-ups and the system calls of each thread during the action, and its seconds."""
	counters = {}
	for thread in threads_read(site):
		with contextlib.suppress(ProcessLookupError):
			counters[thread] = counter_open(thread[1])
	before, begin = threads_read(site), time.monotonic()
	action()
	wakeups, seconds, calls = threads_read(site) - before, time.monotonic() - begin, collections.Counter()
	for thread, descriptor in counters.items():
		calls[thread], = struct.unpack("Q", os.read(descriptor, 8))
		os.close(descriptor)
	return wakeups, calls, seconds


# Each load is a generator. It yields after every step, with the number of operations that the step was.

def delivery_load(server, message, count):
	with smtplib.SMTP(server.smtp, local_hostname=signedmail.HELO) as client:
		client.ehlo()
		for _ in range(count):
			transaction_send(client, message, 0)
			yield 1


def verified_load(server, message, count):
	for number in range(count):
		message_send(server, message, 0, number)
		yield 1
	with contextlib.closing(Session(server)) as session:
		session.ask("SELECT INBOX")
		verdicts_check(session.ask("FETCH * BODY.PEEK[HEADER]"))


def inbox_fill(server, message, count, user="u0"):
	"""Returns a session on an INBOX of just these messages."""
	session = Session(server, user)
	if b"* 0 EXISTS" not in session.ask("SELECT INBOX"):
		session.ask("STORE 1:* +FLAGS.SILENT (\\Deleted)")
	session.ask("CLOSE")
	session.append_all("INBOX", itertools.repeat(message[1], count))
	session.ask("SELECT INBOX")
	return session


def retr_load(server, message, count):
	inbox_fill(server, message, count).close()
	with contextlib.closing(poplib.POP3(*server.pop3.split(":"))) as client:
		client.user(f"u0@{DOMAIN}")
		client.pass_(PASSWORD)
		for number in range(count):
			client.retr(1 + number)
			yield 1


def shuffled(items):
	"""In ascending order, most messages would have been read ahead."""
	return random.Random(1).sample(items, len(items))


def fetch_load(item, server, message, count):
	with contextlib.closing(inbox_fill(server, message, count)) as session:
		for uid in shuffled(re.findall(r"UID (\d+)", session.ask("FETCH 1:* UID").decode())):
			require(b" FETCH (" in session.ask(f"UID FETCH {uid} {item}"), f"message {uid} not found")
			yield 1


def bulk_load(server, message, count):
	with contextlib.closing(inbox_fill(server, message, 100)) as session:
		for _ in range(count):
			yield session.ask("FETCH 1:* BODY.PEEK[]").count(b" FETCH (")


def append_load(server, message, count):
	with contextlib.closing(Session(server)) as session:
		for _ in range(count):
			session.append("Drafts", message[1])
			yield 1


def login_load(server, _, count):
	for _ in range(count):
		Session(server, tls=TLS).close()
		yield 1


def spread_load(server, message, count):
	sessions = [inbox_fill(server, message, count, f"u{number}") for number in range(SPREAD_ACCOUNTS)]
	for number in shuffled(range(count)):
		yield sum(session.ask(f"FETCH {1 + number} BODY.PEEK[]").count(b" FETCH (") for session in sessions)


flags_load, body_load = (functools.partial(fetch_load, item) for item in ("FLAGS", "BODY.PEEK[]"))
Row = collections.namedtuple("Row", "name node load size steps wakeups calls")  # the last two are the budgets
LONE_ROWS = (
	Row("delivery", "lone", delivery_load, SMALL, 200, 13, 36),
	Row("verified_75k", "lone", verified_load, ORDINARY, 50, 30, 130),
	Row("verified_1m", "lone", verified_load, LARGE, 15, 55, 330),
	Row("retr", "lone", retr_load, SMALL, 300, 1.5, 8),
	Row("fetch_flags", "lone", flags_load, SMALL, 300, 1.3, 6),
	Row("fetch_body", "lone", body_load, SMALL, 300, 3.5, 12),
	Row("fetch_body_75k", "lone", body_load, ORDINARY, 100, 3.5, 18),
	Row("bulk_75k", "lone", bulk_load, ORDINARY, 3, 1.3, 9),
	Row("append", "lone", append_load, SMALL, 200, 11, 32),
	Row("tls_login", "lone", login_load, SMALL, 50, 14, 70),
)
CLUSTER_ROWS = (
	Row("follower_delivery", "follower", delivery_load, SMALL, 200, 31, 100),
	Row("follower_flags", "follower", flags_load, SMALL, 300, 8.5, 26),
	Row("follower_body", "follower", body_load, SMALL, 300, 4, 14),
	Row("no_replica_flags", "no_replica", flags_load, SMALL, 300, 11, 35),
	Row("no_replica_body", "no_replica", body_load, SMALL, 300, 11, 40),
)
BUSIEST = Row("busiest_thread", "lone", spread_load, SMALL, 60, 0.6, None)
SITES = (
	(LONE_ROWS, {"accounts": 1}),
	((BUSIEST,), {"accounts": SPREAD_ACCOUNTS, "settings": {"loops": 8}}),
	(CLUSTER_ROWS, {"accounts": 1, "size": 4, "settings": {"cluster.shards_per_node": 1}}),
)


def server_find(site, role):
	"""Returns a node that has the role for the account u0."""
	if role == "lone":
		return site.servers[0]
	nodes = site.cluster.nodes
	bucket = next(user["bucket"] for user in nodes[0].ask("user.list")["users"] if user["address"] == f"u0@{DOMAIN}")
	home = next(shard for shard in site.cluster.wait_balanced()["shards"] if shard["first"] <= bucket <= shard["last"])
	roles = {**{replica["node"]: "follower" for replica in home["replicas"]}, home["leader"]: "leader"}
	return server_of(next(node for node in nodes if roles.get(node.name, "no_replica") == role))


def row_measure(site, row, sender, steps):
	load, done = row.load(server_find(site, row.node), sender.message_create(0, row.size), WARM_UP + steps), []
	list(itertools.islice(load, WARM_UP))
	time.sleep(0.2)  # the warm-up's background work ends
	*rest, rest_seconds = events_count(site, lambda: time.sleep(0.5))
	with site.observed():
		*busy, seconds = events_count(site, lambda: done.extend(itertools.islice(load, steps)))
	list(load)
	wakeups, calls = ({thread: max(0, count - idle[thread] * seconds / rest_seconds) / sum(done)
			   for thread, count in counts.items()} for counts, idle in zip(busy, rest))
	if row is BUSIEST:
		figures = [("wakeups", max(wakeups.values()), row.wakeups)]
	else:
		figures = [("wakeups", sum(wakeups.values()), row.wakeups), ("calls", sum(calls.values()), row.calls)]
	print(f"  {row.name:18}", *(f"{value:7.1f} {kind} of {budget:<4}{'OVER' * (value > budget):4}"
				    for kind, value, budget in figures), flush=True)
	for thread in sorted(wakeups) if os.environ.get("BENCH_THREADS") else ():
		if wakeups[thread] >= 0.05:
			print(f"    {thread[0]:7} {thread[2]:16}{wakeups[thread]:6.1f} {calls.get(thread, 0):6.1f}")
	return [(f"{row.name}_{kind}", value, f"{kind}/op", "budget", budget) for kind, value, budget in figures]


@contextlib.contextmanager
def one_cpu():
	"""The client and the nodes that it starts share a CPU, and a thread that wakes up does not preempt another."""
	cpus = os.sched_getaffinity(0)
	os.sched_setaffinity(0, {libc.sched_getcpu()})
	os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
	try:
		yield
	finally:
		os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
		os.sched_setaffinity(0, cpus)


def measure(work, zone, small=False):
	sender, wanted, table = signedmail.Sender("counts.example", zone), os.environ.get("BENCH_ROWS", ""), []
	for rows, options in SITES:
		if selected := [row for row in rows if re.search(wanted, row.name)]:
			with one_cpu(), site_open(work, program=os.environ.get("BENCH_PROGRAM"), **options) as site:
				for row in selected:
					table += row_measure(site, row, sender, min(row.steps, 10) if small else row.steps)
	require(table, f"BENCH_ROWS={wanted} matches no row")
	return table
