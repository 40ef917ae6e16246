# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks COPY and MOVE between accounts, for cluster_history.py. These accounts take part in no other operations.

  put     account id outcome         an APPEND; outcome: "ok" | "refused" | "unknown"
  move    account rows target outcome uids
                                     rows: [UID, id] in the source; uids: those of COPYUID in the target, or none
  copy    account rows target outcome
                                     no message is ever moved into or out of the target of a copy
  survey  account rows               a whole INBOX; rows: [UID, id, digest of bytes, date and flags]; "final" marks
                                     the read-back

An entry is a message at one UID of one account. A moved message may have no entry for a while, but never two.
"""
import collections
import itertools
import math

OPS = {"put", "move", "copy", "survey"}


class Entry:
	def __init__(self):
		self.ident = None
		self.since = math.inf  # it has been there by this time
		self.until = -math.inf  # it has been there at this time, or later
		self.moves = []  # those that may have taken it

	def sight(self, event):
		self.since, self.until = min(self.since, event["end"]), max(self.until, event["begin"])


class Checker:
	def __init__(self, events, report):
		self.report = report
		self.events = collections.defaultdict(list)
		for event in events:
			self.events[event["op"]].append(event)
		self.entries = collections.defaultdict(Entry)  # by (account, UID)
		self.shelves = {copy["target"] for copy in self.events["copy"]}
		self.finals = {survey["account"]: survey for survey in self.events["survey"] if survey.get("final")}

	def complete(self):
		accounts = {event.get("target", event["account"]) for op in OPS for event in self.events[op]}
		return accounts <= set(self.finals)

	def entry_sight(self, account, uid, ident, event):
		entry = self.entries[account, uid]
		entry.sight(event)
		entry.ident = entry.ident or ident
		if entry.ident != ident:
			self.report("REUSED", f"{account} {uid}: is {ident} in a {event['op']}, and elsewhere {entry.ident}")

	def entries_collect(self):
		digests = {}
		for survey in self.events["survey"]:
			for uid, ident, digest in survey["rows"]:
				self.entry_sight(survey["account"], uid, ident, survey)
				if digests.setdefault(ident, digest) != digest:
					self.report("ALTERED", f"{survey['account']} {uid}: {ident} is {digest}, was {digests[ident]}")
		for move in self.events["move"]:
			for (_, ident), uid in zip(move["rows"], move.get("uids", ())):
				self.entry_sight(move["target"], uid, ident, move)
			for uid, _ in move["rows"] if move["outcome"] != "refused" else ():
				self.entries[move["account"], uid].moves.append(move)

	def entry_check(self, account, uid, entry):
		"""An entry stays until one move takes it."""
		subject = f"{account} {uid} ({entry.ident})"
		done = [move["end"] for move in entry.moves if move["outcome"] == "ok"]
		if len(done) > 1:
			self.report("DOUBLED", f"{subject}: {len(done)} moves of it have succeeded")
		if done and min(done) < entry.until:
			self.report("RESURRECTED", f"{subject}: is listed at {entry.until:.3f}, after its move at {min(done):.3f}")
		doomed = min((move["begin"] for move in entry.moves), default=math.inf)
		for begin, end, uids in self.listed[account]:
			if entry.since < begin and end < doomed and uid not in uids:
				verdict = "STALE" if entry.until > end else "LOST"
				self.report(verdict, f"{subject}: the survey at {begin:.3f} lacks it, though no move has taken it")
				return

	def arrivals_count(self):
		"""Returns the least and the most entries that each (account, id) may ever have had."""
		least, most = collections.Counter(), collections.Counter()
		for event in itertools.chain(self.events["put"], self.events["move"], self.events["copy"]):
			idents = [event["id"]] if event["op"] == "put" else [ident for _, ident in event["rows"]]
			for ident in idents:
				least[event.get("target", event["account"]), ident] += event["outcome"] == "ok"
				most[event.get("target", event["account"]), ident] += event["outcome"] != "refused"
		return least, most

	def messages_check(self):
		least, most = self.arrivals_count()
		places, seen = collections.defaultdict(list), collections.Counter()
		for (account, uid), entry in self.entries.items():
			seen[account, entry.ident] += 1
			if account not in self.shelves:
				places[entry.ident].append((f"{account} {uid}", entry))
		for (account, ident), count in seen.items():
			if count > most[account, ident]:
				self.report("DOUBLED" if most[account, ident] else "PHANTOM",
					    f"{account}: {ident} has arrived {count} times, after {most[account, ident]} attempts")
		for (account, ident), count in least.items():
			if account in self.shelves and seen[account, ident] < count:
				self.report("LOST", f"{account}: has {seen[account, ident]} of {count} copies of {ident}")
		for ident, entries in places.items():
			for (one, first), (other, second) in itertools.combinations(entries, 2):
				if first.since < second.until and second.since < first.until:
					self.report("DOUBLED", f"{ident}: is {one} and {other} at the same time")
		left = collections.Counter(ident for account, survey in self.finals.items() if account not in self.shelves
					   for _, ident, _ in survey["rows"])
		for ident in {put["id"] for put in self.events["put"] if put["outcome"] == "ok"} | set(places):
			if left[ident] != 1:
				self.report("DOUBLED" if left[ident] else "LOST", f"{ident}: the read-back has it {left[ident]} times")

	def check(self):
		self.listed = collections.defaultdict(list)
		for survey in self.events["survey"]:
			self.listed[survey["account"]].append((survey["begin"], survey["end"], {row[0] for row in survey["rows"]}))
		self.entries_collect()
		for (account, uid), entry in self.entries.items():
			self.entry_check(account, uid, entry)
		self.messages_check()
