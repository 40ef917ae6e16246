# SPDX-License-Identifier: GPL-2.0-or-later
"""The stages of tests/bench/speed that compare work per CPU second, in interleaved runs."""
import base64
import concurrent.futures
import contextlib
import dataclasses
import os
import random
import re
import time

import signedmail
from imapmail import Session
from mailrun import baseline_build, counted_cluster_open
from mailserver import Peer
from osnc import require
from osnc.wait import wait_for
from speed_site import TLS, Site, certificate_check, key_create, message_send, site_open, verdicts_check

BASELINE = "2666e1dd"
PEER = "Postfix + OpenDKIM + OpenDMARC + Dovecot"
NODES = {"lone": 1, "cluster": 3}
CONNECTIONS = 20
MESSAGES_PER_LOGIN = 20
PIECE = 64 << 10
SETTLE_SECONDS = 0.3  # for the work that follows the last reply


@dataclasses.dataclass
class Plan:
	sides: list[str]
	pairs: int
	messages: int  # of a run of "ordinary"
	seconds: int  # of a run of "small"
	accounts: int = 100  # of "small"
	attachment: int = 18 << 20


def builds_list(work, plan, baseline=BASELINE):
	"""Yields the name, the number of nodes and the program of each side that is a porcupined."""
	for name, size in NODES.items():
		if name in plan.sides:
			yield name, size, None
		if name in plan.sides and "baseline" in plan.sides:
			yield f"{name}_baseline", size, baseline_build(work, baseline)


def peer_sites(plan):
	if "peer" not in plan.sides:
		return {}
	peer = Peer()
	return {"peer": Site(PEER, [peer], peer.group, drain=peer.drain)}


def rounds_run(sides, plan, rate_measure):
	"""Returns {side: rate} for each round. Every other round reverses the order, which cancels a drift."""
	rounds = []
	for number in range(plan.pairs):
		rounds.append({name: rate_measure(sides[name]) for name in (reversed(sides) if number % 2 else sides)})
		print("  per CPU second:", ", ".join(f"{name} {rounds[-1][name]:.1f}" for name in sides), flush=True)
	return rounds


def rows_compare(rounds, metric, unit, ours, theirs, label):
	"""Returns the pair with the median ratio, and the extremes."""
	if ours not in rounds[0]:
		return []
	if theirs not in rounds[0]:
		return [(metric, sorted(rates[ours] for rates in rounds)[(len(rounds) - 1) // 2], unit)]
	ranked = sorted(rounds, key=lambda rates: rates[ours] / rates[theirs])
	ranks = {"": (len(ranked) - 1) // 2, "_lowest": 0, "_highest": -1}
	return [(metric + suffix, ranked[rank][ours], unit, label, ranked[rank][theirs]) for suffix, rank in ranks.items()]


def baseline_rows(rounds, stage):
	return [row for name in NODES
		for row in rows_compare(rounds, f"{stage}_{name}", "msg/CPU-s", name, f"{name}_baseline", BASELINE)]


def cpu_measure(site, action):
	with site.observed():
		before = site.group.cpu()
		action()
		time.sleep(SETTLE_SECONDS)
		return site.group.cpu() - before


def small_measure(work, plan):
	def rate_measure(server):
		run = server.run("--duration", plan.seconds, "--per-connection", 10)
		return run["delivered"] / run["server_cpu_seconds"]

	with contextlib.ExitStack() as stack:
		sides = {name: stack.enter_context(counted_cluster_open(work, plan.accounts, size, program))[1]
			 for name, size, program in builds_list(work, plan)}
		for server in sides.values():
			server.warm()
		return baseline_rows(rounds_run(sides, plan, rate_measure), "small")


def literal_of(answer):
	size = re.search(rb"\{(\d+)\}\r\n", answer)
	return answer[size.end():size.end() + int(size[1])]


def inbox_empty(server, account, messages):
	"""Fetches the messages one at a time, requires that they are the expected ones, and deletes them."""
	with contextlib.closing(Session(server, f"u{account}", tls=TLS)) as session:
		session.ask("SELECT INBOX")
		uids = re.findall(r"UID (\d+)", session.ask("UID FETCH 1:* (FLAGS RFC822.SIZE)").decode())
		texts = [literal_of(session.ask(f"UID FETCH {uid} BODY.PEEK[]")) for uid in uids]
		session.ask("UID STORE 1:* +FLAGS.SILENT (\\Deleted)")
		session.ask("EXPUNGE")
	for text in texts:
		verdicts_check(text)
	require(sorted(text[text.index(b"DKIM-Signature:"):] for text in texts) == sorted(text for _, text in messages),
		f"{server.name}: the {len(texts)} messages of u{account} are not the {len(messages)} that were sent")


def ordinary_run(site, messages, accounts):
	def server_of(number):
		return site.servers[number % len(site.servers)]

	with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
		list(pool.map(lambda n: message_send(server_of(n // accounts), messages[n], n % accounts, n), range(len(messages))))
		wait_for("an empty queue", lambda: not any(names for top in site.drain for _, _, names in os.walk(top)), 600)
		list(pool.map(lambda n: inbox_empty(server_of(n), n, messages[n::accounts]), range(accounts)))


def ordinary_rounds(work, plan, zone, builds, peers=None, algorithm="rsa"):
	records, messages = signedmail.corpus_load(work, plan.messages)
	accounts = max(1, len(messages) // MESSAGES_PER_LOGIN)
	zone.update(records)

	def rate_measure(site):
		return len(messages) / cpu_measure(site, lambda: ordinary_run(site, messages, accounts))

	with contextlib.ExitStack() as stack:
		sides = {name: stack.enter_context(site_open(work, accounts, size, program, algorithm=algorithm))
			 for name, size, program in builds} | (peers or {})
		for site in sides.values():
			certificate_check(site, key_create(work, algorithm))
			ordinary_run(site, [], accounts)  # Dovecot defers one of two deliveries that both create a mailbox
			ordinary_run(site, messages[:len(messages) // 5], accounts)
		return rounds_run(sides, plan, rate_measure)


def ordinary_measure(work, plan, zone, stage, algorithm):
	rounds = ordinary_rounds(work, plan, zone, builds_list(work, plan), peer_sites(plan), algorithm)
	rows = baseline_rows(rounds, stage)
	if "peer" in plan.sides:
		rows += rows_compare(rounds, f"{stage}_vs_peer", "msg/CPU-s", "lone", "peer", PEER)
		rows += rows_compare(rounds, f"{stage}_cluster_vs_peer", "msg/CPU-s", "cluster", "peer", PEER)
	return rows


def pieces_measure(work, plan):
	encoded = base64.encodebytes(random.Random(1).randbytes(plan.attachment)).replace(b"\n", b"\r\n")
	text = (b"MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nattached\r\n--b\r\n"
		b"Content-Type: video/mp4\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encoded + b"\r\n--b--\r\n")

	def download(session):
		session.ask("FETCH 1 BODYSTRUCTURE")
		for at in range(0, len(encoded), PIECE):
			piece = literal_of(session.ask(f"FETCH 1 BODY.PEEK[2]<{at}.{PIECE}>"))
			require(piece == encoded[at:at + PIECE], f"{session.name}: wrong bytes at offset {at}")

	def rate_measure(site):
		"""Each run has a new message, so that no cache knows it."""
		with contextlib.closing(Session(site.servers[0], tls=TLS)) as session:
			session.append("INBOX", text)
			session.ask("SELECT INBOX")
			time.sleep(SETTLE_SECONDS)
			seconds = cpu_measure(site, lambda: download(session))
			session.ask("STORE 1 +FLAGS.SILENT (\\Deleted)")
			session.ask("EXPUNGE")
		return len(encoded) / 1e6 / seconds

	with site_open(work, 1) as lone:
		rounds = rounds_run({"lone": lone} | peer_sites(plan), plan, rate_measure)
	return rows_compare(rounds, "pieces_vs_peer", "MB/CPU-s", "lone", "peer", "Dovecot")
