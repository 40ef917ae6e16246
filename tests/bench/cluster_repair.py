# SPDX-License-Identifier: GPL-2.0-or-later
"""What the repair of one record costs the network, and what the continuous scrub costs a client."""
import base64
import contextlib
import glob
import math
import os
import random
import statistics
import time

from mailrun import cluster_open
from osnc import network, require
from osnc.damage import BODY, Disk, segments_with

MESSAGE = 100_000
RATE = 2e12 / (14 * 86400)  # bytes a second: 2 TB in the shipped period
VICTIM = b"Subject: the damaged one"


def message_make(subject):
	return subject + b"\r\n\r\n" + base64.encodebytes(os.urandom(MESSAGE * 57 // 78)).replace(b"\n", b"\r\n")


def shard_fill(node, account, count):
	for first in range(0, count, 50):
		with node.smtp() as client:
			for number in range(first, min(first + 50, count)):
				subject = VICTIM if number == count // 2 else b"Subject: %d" % number
				client.sendmail("sender@client.example", [account], message_make(subject))


def bytes_sent(cluster):
	"""With TCP, TLS and heartbeats. Clients use each namespace's loopback interface."""
	total = 0
	for node in cluster.nodes:
		with open(f"/proc/{node.process.pid}/net/dev", encoding="ascii") as file:
			rows = [line.replace(":", " ").split() for line in file.readlines()[2:]]
		total += sum(int(row[9]) for row in rows if row[0] != "lo")
	return total


def repair_measure(cluster, disk, account, number):
	"""From a client's read of the damaged message until its record is repaired."""
	node = cluster.nodes[0]
	segment, = cluster.wait("the message", lambda: segments_with(node, VICTIM))
	path, offset = segment.place("body", VICTIM)
	record = next(row for row in reversed(segment.records) if row.offset < offset and row.kind == BODY)
	with node.imap(account) as client:
		client.select(readonly=True)
		disk.damage("flip", path, offset)
		before = bytes_sent(cluster)
		require(client.fetch(str(number), "BODY.PEEK[]")[0] == "OK", "the damaged message is not served")
		cluster.wait("the repair", lambda: node.metric("porcupined_store_repaired_total"))
		return ("repair_bytes_vs_record", bytes_sent(cluster) - before, "bytes", "the record", record.length)


def fetch_times(node, account, count, seconds):
	"""Each FETCH finds no segment in the page cache."""
	times, end = [], time.monotonic() + seconds
	with node.imap(account) as client, contextlib.ExitStack() as stack:
		files = [stack.enter_context(open(path, "rb")) for path in glob.glob(f"{node.store}/log/*.seg")]
		client.select(readonly=True)
		while time.monotonic() < end:
			for file in files:
				os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
			begin = time.perf_counter()
			status = client.fetch(str(random.randint(1, count)), "BODY.PEEK[]")[0]
			times.append(time.perf_counter() - begin)
			require(status == "OK", "a FETCH fails")
	return times


def scrub_measure(node, account, count, rounds, seconds):
	times, scrubbed = {False: [], True: []}, 0
	for scrubs in (False, True) * rounds:
		if scrubs:
			with contextlib.suppress(FileNotFoundError):
				os.unlink(f"{node.store}/scrub")  # so that no round has to catch up
		node.settings["store.scrub_period"] = f"{math.ceil(count * MESSAGE / RATE)}s" if scrubs else "0"
		node.reload()
		before = node.metric("porcupined_scrub_bytes_total")
		times[scrubs] += fetch_times(node, account, count, seconds)
		scrubbed += node.metric("porcupined_scrub_bytes_total") - before if scrubs else 0
	without, beside = (1000 * statistics.quantiles(times[scrubs], n=100)[-1] for scrubs in (False, True))
	return [("scrub_fetch_p99", beside, "ms", "no scrub", without),
		("scrub_bytes_per_second", scrubbed / (rounds * seconds), "bytes/s", "2 TB in 14 days", RATE)]


def measure(work, small):
	if not network.namespaces_available():
		print("  skipped: needs root for network namespaces")
		return []
	count = int(os.environ.get("BENCH_REPAIR_MESSAGES", 40 if small else 10_000))
	with cluster_open(work, 3, {"auth.yescrypt_cost": 1}, namespaces=True) as cluster:
		node = cluster.nodes[0]
		account, = cluster.form().accounts_add("anna")
		shard_fill(node, account, count)
		cluster.wait_healthy()
		os.sync()
		with contextlib.closing(Disk(node)) as disk:
			row = repair_measure(cluster, disk, account, count // 2 + 1)
		return [row, *scrub_measure(node, account, count, *((1, 2) if small else (3, 20)))]
