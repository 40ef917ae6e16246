# SPDX-License-Identifier: GPL-2.0-or-later
"""The delay of other mail while one node delivers a signed post to a list, half of whose members are local."""
import base64
import contextlib
import multiprocessing
import os
import random
import socket
import statistics
import tempfile
import threading
import time

from osnc import Failure
from osnc.cluster import Cluster
from osnc.node import DOMAIN, PASSWORD
from osnc.wait import wait_for

INTERVAL = 0.02  # seconds between probes
TEXT = base64.encodebytes(random.Random(1).randbytes(37000)).replace(b"\n", b"\r\n")


def sink_session(connection, arrivals, copies):
	"""Unlike osnc.sink it neither parses nor keeps a message, so that its own cost stays out of the delays."""
	with contextlib.suppress(OSError), connection, connection.makefile("rb") as stream:
		connection.sendall(b"220 sink.example\r\n")
		for line in stream:
			if line.startswith(b"RCPT"):
				probe = b"<probe@" in line
			elif line.startswith(b"DATA"):
				connection.sendall(b"354 go\r\n")
				tail = b""
				while not tail.endswith(b"\r\n.\r\n") and (data := stream.read1(1 << 16)):
					tail = (tail + data)[-5:]
				if probe:
					arrivals.put(time.monotonic())
				with copies.get_lock():
					copies.value += not probe
			connection.sendall(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


def sink_serve(listener, *results):
	while True:
		threading.Thread(target=sink_session, args=(listener.accept()[0], *results), daemon=True).start()


class Probes:
	"""One thread for each kind sends small messages in turn, and notes (start, end) of each."""

	def __init__(self, node, account, arrivals):
		self.times, self.stopped = {"local": [], "outbound": []}, threading.Event()
		kinds = (("local", account, time.monotonic), ("outbound", "probe@far.example", lambda: arrivals.get(timeout=120)))
		self.threads = [threading.Thread(target=self.run, args=(node, account, *kind), daemon=True) for kind in kinds]
		for thread in self.threads:
			thread.start()

	def run(self, node, account, kind, recipient, arrival):
		while not self.stopped.is_set():
			with node.smtp("submission") as client:
				client.login(account, PASSWORD)
				for _ in range(50):
					start = time.monotonic()
					client.sendmail(account, [recipient], f"From: {account}\r\nSubject: probe\r\n\r\ntext\r\n")
					self.times[kind].append((start, arrival()))
					if self.stopped.wait(INTERVAL):
						break

	def stop(self):
		if not all(thread.is_alive() for thread in self.threads):
			raise Failure("a probe has failed")
		self.stopped.set()
		for thread in self.threads:
			thread.join()

	def delays(self, kind, first, last):
		"""In ms, of the probes that overlap the period."""
		return [1000 * (end - start) for start, end in self.times[kind] if end >= first and start <= last] or [0]


def list_create(node, directory, owner, members):
	local, path = [f"m{index}@{DOMAIN}" for index in range(members // 2)], os.path.join(directory, "passwd")
	with open(path, "w", encoding="ascii") as file:
		file.writelines(f"{address}:{{PLAIN-MD5}}{'0' * 32}\n" for address in local)
	node.ctl("user", "import", path)
	node.ctl("domain", "dkim", DOMAIN, "--force")
	node.ask("list.create", address=f"all@{DOMAIN}", owners=[owner], rate=0)
	remote = [f"m{index}@far.example" for index in range(members // 2)]
	node.ask("list.members.import", address=f"all@{DOMAIN}", addresses=local + remote)


def posts_time(node, owner, copies, members, posts, pause):
	"""Returns the periods (start, end) without a post, and those from a post's submission to its last copy."""
	idle, busy = [], []
	for number in range(1, posts + 1):
		start = time.monotonic()
		time.sleep(pause)  # the probes measure the idle node
		idle.append((start + pause / 4, time.monotonic() - pause / 4))
		start = time.monotonic()
		node.send(f"all@{DOMAIN}", f"From: {owner}\r\nSubject: News {number}\r\n\r\n".encode() + TEXT)
		wait_for("the post's copies", lambda: copies.value == number * (members // 2), 600, 0.01)
		busy.append((start, time.monotonic()))
	counts = [row["messages"] for row in node.ask("user.list")["users"] if row["address"].startswith("m")]
	if counts != [posts] * (members // 2):
		raise Failure("not every local member has every post")
	return idle, busy


def measure(work=None, members=10000, posts=3, pause=4.0):
	arrivals, copies = multiprocessing.Queue(), multiprocessing.Value("i")
	with contextlib.ExitStack() as stack:
		listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
		listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
		sink = multiprocessing.Process(target=sink_serve, args=(listener, arrivals, copies))
		sink.start()
		stack.callback(sink.join)
		stack.callback(sink.kill)
		directory = stack.enter_context(tempfile.TemporaryDirectory(dir=work))
		# One account sends up to 50 probes a second to the outside.
		settings = {"limits.outside_recipients_per_hour": 0, "limits.outside_recipients_per_day": 0,
			    "queue.smarthost": f"127.0.0.1:{listener.getsockname()[1]}"}
		cluster = stack.enter_context(Cluster(directory, 1, settings))
		node, = cluster.nodes
		node.start()
		owner, = cluster.accounts_add("owner")
		list_create(node, directory, owner, members)
		probes = Probes(node, owner, arrivals)
		idle, busy = posts_time(node, owner, copies, members, posts, pause)
		probes.stop()
	rows = [("list_post_seconds", statistics.median(end - start for start, end in busy), "s")]
	for kind in probes.times:
		during, before = ([delay for period in periods for delay in probes.delays(kind, *period)] for periods in (busy, idle))
		print(f"  {kind}: {len(during)} probes during the posts, {len(before)} between them", flush=True)
		rows += [(f"list_{kind}_delay_{name}", choose(during), "ms", "no post", choose(before))
			 for name, choose in (("median", statistics.median), ("max", max))]
	return rows
