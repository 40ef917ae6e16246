# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that need the simulator, or that are worth their cost only there, one at a time."""
import contextlib
import itertools
import json
import os
import random
import smtplib
import threading
import time

from cluster_departures import DepartingFaults
from cluster_faults import HOUR
from osnc import Failure, require
from osnc.fault import wire
from osnc.topology import bucket
from osnc.wait import wait_for

AIM_SECONDS = 3  # after which a crash that has not come is cancelled
AIM_STEPS = 400  # the largest n of a crash at the n-th send or disk operation
SILENCING = ("pause", "partition", "vanish", "stall")  # as availability_required() names them
PROMPT_SECONDS = 3.5  # for a login beside a silent node; no busy machine stretches virtual time
PROMPT_LOGINS = 4
TAKEOVER_SECONDS = 0.6  # for a message at a new leader
TAKEOVER_WATCH_SECONDS = 1.5  # from its election; by then its predecessor counts as down
ISOLATIONS = 5
ISOLATED_SECONDS = 4  # a silent peer is down after 3.5 s, and /health follows within 0.5 s
ELECTION_TIMEOUTS = (100, 100, 1000)  # milliseconds; most timers scale with it, but not the ticks and statuses
# A deaf node is the hardest to notice, since its peers still hear it.
SILENCES = ("pause", "partition", "deaf", "deaf", "deaf", "mute", "vanish", "stall", "freeze")
AMBUSH_CUTS, AMBUSH_SESSIONS, AMBUSH_SECONDS = 3, 4, 10
TIMED_SHARE = 0.15  # of the faults whose availability can be judged, which multiplies their cost


def shard_has(shard, account):
	return shard["first"] <= bucket(account) <= shard["last"]


def replicas_list(shard):
	return {replica["node"] for replica in shard["replicas"]}


class AimedFaults(DepartingFaults):
	KINDS = (*DepartingFaults.KINDS, "crash", "starve", "reset", "distance", "disk_error", "tangle", "silence",
		 "departure", "eviction", "renewal", "ambush", "isolation", "succession")
	OPERATIONS = ("load", "boot", "catch_up", "move", "backup", "compact", "rotate", "administer")

	def __init__(self, *arguments):
		super().__init__(*arguments)
		self.backups, self.revoked_tokens = [], set()
		self.silences = itertools.cycle(self.rng.sample(SILENCES, len(SILENCES)))

	def prepare(self, kind, remaining):
		"""The faults that remain have no say, so that a shorter run is the beginning of a longer one."""
		self.count["recoveries"] += 1
		self.dwell(1)
		return super().prepare(kind, 0) if self.SIZE > 3 else ""

	@contextlib.contextmanager
	def availability_required(self, kind, victims=(), suspects=()):
		if self.rng.random() < TIMED_SHARE:
			judge = super().availability_required(kind, victims, suspects)
		elif kind in SILENCING and victims[0] in self.cluster.servers(self.drained):
			judge = self.unlock_required(victims[0])
		else:
			judge = contextlib.nullcontext()
		with judge:
			with self.takeover_required(victims[0]) if kind in ("pause", "vanish") else contextlib.nullcontext():
				yield
			for node in (*victims, *suspects):
				self.clients_aim(node)
			self.dwell(self.rng.choice((0.3, 1, 5)))

	@contextlib.contextmanager
	def takeover_required(self, victim):
		"""The next leaders of the victim's shards must work at once, and go on. Their election is not timed."""
		status = victim.status()
		led = [(shard, account) for shard, account in self.shards_probed(status) if shard.get("leader") == victim.name]
		yield
		if not led or not status["balanced"]:
			return

		def successor_find(shard):
			for node in (node for node in self.cluster.servers(victim) if node.name in replicas_list(shard)):
				leaders = {each["first"]: each.get("leader") for each in node.status().get("shards", [])}
				if leaders.get(shard["first"]) == node.name:
					return node
			return None

		def accepts(leader, account):
			with contextlib.suppress(OSError, smtplib.SMTPException):
				leader.send(account)
				return True
			return False

		routes = [(wait_for(f"a successor of {victim}", lambda: successor_find(shard), interval=0.1), account)
			  for shard, account in led]
		end, longest = time.monotonic() + TAKEOVER_WATCH_SECONDS, 0
		while time.monotonic() < end:
			for leader, account in routes:
				begin = time.monotonic()
				wait_for(f"{leader} to accept mail for {account}", lambda: accepts(leader, account))
				longest = max(longest, time.monotonic() - begin)
				require(longest < TAKEOVER_SECONDS, f"mail for {account} has waited {longest:.1f} s at the new leader {leader}")
			time.sleep(0.1)
		print(f" [takeover {longest:.2f} s]", end="", flush=True)
		self.count["takeovers"] += len(routes)

	@contextlib.contextmanager
	def unlock_required(self, victim):
		"""The victim must neither keep the maildrop of a POP3 session from the other nodes, nor delay their logins."""
		account, other = self.rng.choice(self.probed), self.rng.choice(self.cluster.servers(victim))

		def login(node, address=account):
			with contextlib.suppress(OSError, wire.Broken, wire.Refused):
				return self.load.pop3_connect(node, address)
			return None

		def is_locked():
			if session := login(other):
				session.close()
			return not session

		def promptness_require():
			for address in self.rng.sample([each for each in self.probed if each != account], PROMPT_LOGINS):
				begin = time.monotonic()
				wait_for(f"a login of {address} on {other}", lambda: login(other, address)).close()
				waited = time.monotonic() - begin
				require(waited < PROMPT_SECONDS, f"a login of {address} on {other} has waited {waited:.1f} s")

		with contextlib.closing(self.cluster.wait(f"a login of {account} on {victim}", lambda: login(victim))):
			self.cluster.wait(f"{other} to refuse a second login of {account}", is_locked)
			yield
			promptness_require()
			wait_for(f"{other} to unlock {account}", lambda: not is_locked(), interval=0.5)

	def operation_load(self, victim):
		"""The clients' own: deliveries, hand-overs, renames and moves of messages."""

	def operation_boot(self, victim):
		self.halt(victim)
		victim.launch()

	def operation_catch_up(self, victim):
		other = self.rng.choice(self.cluster.others(victim))
		self.halt(other)
		self.dwell(2)
		other.start()

	def operation_move(self, victim):
		if self.drained:
			self.undrain()
		elif len(self.cluster.nodes) > 3:
			self.drain()

	def operation_backup(self, victim):
		node = self.rng.choice(self.cluster.nodes)
		directory = os.path.join(self.cluster.directory, f"backup-{self.count['aimed at backup']}")

		def backup():
			if not node.ctl("backup", directory, check=False).returncode:
				self.backups.append(directory)

		self.load.spawn(backup)

	def operation_compact(self, victim):
		self.load.spawn(lambda: victim.ctl("compact", "--min-dead=0", check=False))

	def operation_rotate(self, victim):
		node = self.rng.choice(self.cluster.nodes)
		self.load.spawn(lambda: node.ctl("cluster", "ca", "rotate", check=False))

	def operation_administer(self, victim):
		node = self.rng.choice(self.cluster.nodes)

		def administer():
			node.ctl("cluster", "set", "quota.default", f"{100 + self.count['aimed at administer']}G", check=False)
			node.ctl("cluster", "reconnect", victim.address, check=False)
			ident = json.loads(node.ctl("--json", "cluster", "token", check=False).stdout or "{}").get("id")
			if ident and not node.ctl("cluster", "tokens", "revoke", ident, check=False).returncode:
				self.revoked_tokens.add(ident)

		self.load.spawn(administer)

	def crash(self, victim):
		"""The victim dies at its n-th send or disk operation after an operation has begun."""
		operation = self.rng.choice(self.OPERATIONS)
		print(f" [{operation}]", end="", flush=True)
		getattr(self, f"operation_{operation}")(victim)
		self.crash_await(victim, AIM_SECONDS, AIM_STEPS)
		self.count[f"aimed at {operation}"] += 1
		self.dwell(self.rng.choice((0, 2)))
		self.revive(victim)

	def silence(self, victim):
		kind = next(self.silences)
		print(f" [{kind}]", end="", flush=True)
		getattr(self, kind)(victim)

	def succession(self, victim):
		"""The leader of the shard with the shortest log falls silent, as soon as all splits and moves have ended."""
		shard, _ = min(self.shards_probed(self.cluster.wait_balanced()),
			       key=lambda pair: max(replica["applied"] for replica in pair[0]["replicas"]))
		leader = next((node for node in self.cluster.nodes if node.name == shard["leader"]), victim)
		print(f" [{leader}]", end="", flush=True)
		with self.takeover_required(leader):
			leader.pause()
		leader.resume()

	def election_timeout_set(self, timeout):
		"""By a rolling restart."""
		for node in self.cluster.nodes:
			if node.settings.get("cluster.election_timeout") != timeout:
				node.stop()
				node.settings["cluster.election_timeout"] = timeout
				node.start()

	@contextlib.contextmanager
	def unloaded(self, node):
		"""The load's clients begin no session on that node."""
		self.load.nodes = self.cluster.servers(node)
		yield
		self.load.nodes = self.cluster.servers()

	def isolation(self, victim):
		"""One node after another is cut off. It must notice the silence, before its failing requests show it."""
		timeout = self.rng.choice(ELECTION_TIMEOUTS)
		print(f" [election timeout {timeout} ms]", end="", flush=True)
		self.election_timeout_set(timeout)
		victims = itertools.cycle((*self.cluster.servers(victim), victim))
		for _ in self.rounds(ISOLATIONS):
			self.cluster.wait(f"{victim} to pass /health", lambda: victim.get("/health")[0] == 200)
			with self.unloaded(victim):
				self.dwell(2)
				with self.isolated(victim, notice_share=0):
					self.unavailability_require(victim, ISOLATED_SECONDS)
			victim = next(victims)
		self.election_timeout_set(None)

	def deliveries_begin(self, node, account):
		"""Returns an event, for which some sessions wait between RCPT and DATA."""
		event = threading.Event()
		for _ in range(AMBUSH_SESSIONS):
			self.load.spawn(self.load.deliver, random.Random(self.rng.random()), node, [account], None,
					lambda: event.wait(AMBUSH_SECONDS))
		time.sleep(0.3)
		return event

	def route_choose(self, victim):
		"""Returns another node and an account; if possible, only the victim has a replica of the account."""
		routes = list(itertools.product(self.cluster.servers(victim), (self.load.archive, *self.load.accounts)))
		shards = victim.status().get("shards", [])
		remote = [(node, account) for node, account in routes for shard in shards
			  if shard_has(shard, account) and {victim.name, node.name} & replicas_list(shard) == {victim.name}]
		return self.rng.choice(remote or routes)

	def ambush(self, victim):
		"""All nodes but one lose power, repeatedly. Its sessions send their mail when the victim has returned alone."""
		survivor, account = self.route_choose(victim)
		if "skewed" in self.STRANDS:
			victim.namespace.calendar_shift(self.rng.choice((HOUR, HOUR, -HOUR)))
			self.load.deliver(self.rng, victim, [account])
			victim.namespace.calendar_shift(0)
			victim.stop()
			victim.start()
		for _ in range(AMBUSH_CUTS):
			self.cluster.wait(f"{survivor} to accept mail", lambda: self.load.deliver(self.rng, survivor, [account]))
			returned = self.deliveries_begin(survivor, account)
			for node in self.cluster.others(survivor):
				self.halt(node)
			self.power_restore([victim])
			self.dwell(1)
			returned.set()
			self.dwell(0.3)
			self.power_restore(self.cluster.others(survivor, victim))

	def starve(self, victim):
		for _ in range(4):
			with self.starved(victim):
				self.dwell(2)

	def distance(self, victim):
		with self.stale_read_invited(victim), self.distant(victim):
			self.dwell(6)

	def reset(self, victim):
		for _ in range(self.rng.randint(1, 10)):
			with self.disconnected(victim):
				self.dwell(0.5)

	def disk_error(self, victim):
		with self.failing(victim):
			self.dwell(4)

	def rest_check(self):
		super().rest_check()
		for node in self.cluster.nodes if self.revoked_tokens else ():
			listed = {line.split()[0] for line in self.cluster.command(node, "tokens", "list").splitlines()}
			require(not listed & self.revoked_tokens, f"{node} lists a token that was revoked")
		for directory in self.backups:
			done = self.cluster.nodes[0].ctl("backup", "--verify", directory, check=False)
			if done.returncode:
				raise Failure(f"a backup that succeeded is damaged: {done.stdout}{done.stderr}")
			self.count["backups"] += 1
