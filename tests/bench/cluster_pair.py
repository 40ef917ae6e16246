# SPDX-License-Identifier: GPL-2.0-or-later
"""Two servers with a tiebreaker: fail-over, catching up, and what the tiebreaker costs."""
import base64
import contextlib
import itertools
import os
import pathlib
import re
import statistics
import time

from mailrun import cluster_open
from osnc import network, require

SIZES = (4_000, 10_000, 30_000, 100_000, 500_000, 4_000_000)  # of the messages, in turn
ROUND_TRIP = 0.050
MEMORY_GOAL = 128e6
CATCH_UP_LIMIT = 1800  # seconds


def mail_send(node, accounts, volume):
	"""Returns the bytes sent. BDAT spares the client a pass over each message."""
	body = base64.encodebytes(os.urandom(max(SIZES))).replace(b"\n", b"\r\n")
	recipients, sent = itertools.cycle(accounts), 0
	while sent < volume:
		with node.smtp() as client:
			client.ehlo()
			for size in SIZES:
				message = (b"Subject: %d\r\nContent-Type: image/jpeg\r\nContent-Transfer-Encoding: base64\r\n\r\n"
					   % time.time_ns() + body[:size - size % 78])
				client.mail("sender@client.example")
				client.rcpt(next(recipients))
				client.send(b"BDAT %d LAST\r\n" % len(message) + message)
				reply = client.getreply()
				require(reply[0] == 250, f"{node} answers a message with {reply}")
				sent += len(message)
	return sent


def bytes_received(node):
	"""With TCP, TLS and heartbeats. Clients use the namespace's loopback interface."""
	with node.entered():
		return int(re.search(r"eth0: *(\d+)", pathlib.Path("/proc/thread-self/net/dev").read_text("ascii"))[1])


def disk_used(node):
	total = 0
	for path in pathlib.Path(node.store).rglob("*"):
		with contextlib.suppress(FileNotFoundError):
			total += 512 * path.stat().st_blocks
	return total


def memory_peak(node):
	"""The sum over the node's processes, which counts their shared pages several times."""
	statuses = (pathlib.Path(f"/proc/{pid}/status").read_text("ascii") for pid in node.pids())
	return 1024 * sum(int(re.search(r"VmHWM:\s*(\d+)", status)[1]) for status in statuses)


def failover_time(cluster, serves, victim, survivor):
	begin = time.monotonic()
	victim.kill()
	cluster.wait(f"{survivor} to serve", lambda: serves(survivor))
	seconds = time.monotonic() - begin
	victim.start()
	cluster.wait_healthy()
	return seconds


def failover_measure(cluster, serves, kills):
	"""Three kills in four strike the leader."""
	servers, times = cluster.nodes[:2], []
	for number in range(kills):
		leader = cluster.leader(servers)
		follower = servers[leader is servers[0]]
		order = (follower, leader) if number % 4 == 3 else (leader, follower)
		times.append(failover_time(cluster, serves, *order))
	return [("pair_failover_seconds", max(times), "s", "one second", 1),
		("pair_failover_p50_seconds", statistics.median(times), "s"), ("pair_failover_kills", kills, "kills")]


def delivery_times(servers, account, count):
	for node in servers * count:
		begin = time.perf_counter()
		node.send(account)
		yield 1000 * (time.perf_counter() - begin)


def distance_measure(cluster, account, count):
	*servers, tiebreaker = cluster.nodes
	near, far = [], []
	for _ in range(2):
		near += delivery_times(servers, account, count)
		with cluster.network.delayed(ROUND_TRIP / 2, tiebreaker.host):
			far += delivery_times(servers, account, count)
	return [(f"tiebreaker_distant_delivery_p{rank}", statistics.quantiles(far, n=100, method="inclusive")[rank - 1], "ms",
		 "a near tiebreaker", statistics.quantiles(near, n=100, method="inclusive")[rank - 1]) for rank in (50, 99)]


def volume_measure(cluster, accounts, volume):
	"""The second server misses the third quarter of the mail."""
	present, absent, tiebreaker = cluster.nodes
	sent = mail_send(present, accounts, volume / 2)
	absent.stop()
	cluster.leader([present])
	missed = mail_send(present, accounts, volume / 4)
	before, begin = bytes_received(absent), time.monotonic()
	absent.start()
	cluster.wait_healthy(limit=CATCH_UP_LIMIT)
	received, seconds = bytes_received(absent) - before, time.monotonic() - begin
	print(f"  whole copies: {absent.metric('porcupined_cluster_snapshots_received_total'):.0f}", flush=True)
	sent += missed + mail_send(present, accounts, volume / 4)
	cluster.wait_healthy()
	return [("catch_up_vs_missed", received, "bytes", "the missed mail", missed), ("catch_up_seconds", seconds, "s"),
		("tiebreaker_disk_vs_store", disk_used(tiebreaker), "bytes", "a server", min(map(disk_used, (present, absent)))),
		("pair_mail", sent / 1e6, "MB")]


def measure(work, small, round_trip):
	if not network.namespaces_available():
		print("  skipped: needs root for network namespaces")
		return []
	volume = 1e6 * int(os.environ.get("BENCH_PAIR_MEGABYTES", 16 if small else 4000))
	kills = int(os.environ.get("BENCH_PAIR_KILLS", 1 if small else 20))
	with cluster_open(work, 2, namespaces=True) as cluster:
		probe, *accounts = cluster.form().accounts_add(*(f"u{number}" for number in range(8)))
		first, tiebreaker = cluster.nodes[0], cluster.add()
		tiebreaker.start()
		tiebreaker.ctl("cluster", "join", "--tiebreaker", first.address, cluster.command(first, "token"))
		cluster.wait_healthy()
		rows = distance_measure(cluster, accounts[0], 2 if small else 100)
		rows += volume_measure(cluster, accounts, volume)
		rows += failover_measure(cluster, lambda node: round_trip(node, probe), kills)
		return [*rows, ("tiebreaker_peak_resident", memory_peak(tiebreaker) / 1e6, "MB", "the goal", MEMORY_GOAL / 1e6)]
