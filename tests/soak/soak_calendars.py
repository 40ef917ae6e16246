# SPDX-License-Identifier: GPL-2.0-or-later
"""A device that edits a calendar through any node, and invites a colleague to some of the events."""
import contextlib
import itertools
import re

from osnc import Failure
from osnc.dav import Client, event
from osnc.site import plan

EVENTS = 30  # that the calendar keeps
MEETING_SHARE = 0.2
CANCELLED = "cancelled"


class Refused(Failure):
	"""An answer to a valid request that no fault excuses."""


class Device(Client):
	def __init__(self, node, address, password):
		super().__init__(node, address, password, "web")
		self.connection.connect = lambda: setattr(self.connection, "sock", node.connect("web"))

	def request(self, method, path, body=None, **headers):
		answer = super().request(method, path, body, **headers)
		if answer.status >= 400 and answer.status not in (403, 404, 412):
			raise (Failure if answer.status > 500 else Refused)(f"{method}: {answer.status} {answer.body[-200:]}")
		return answer


def title_find(data):
	return CANCELLED if b"STATUS:CANCELLED" in data else re.search(rb"SUMMARY:(\w+)", data)[1].decode()


def titles_check(possible, titles, place):
	"""possible: by name, the titles that an event may have. None stands for an absent event."""
	return [f"LOST event {name} {place}: it is {titles.get(name) or 'absent'}, not {sorted(map(str, allowed))}"
		for name in sorted({*possible, *titles}) if titles.get(name) not in (allowed := possible.get(name, {None}))]


class Calendars:
	"""No name is used twice and each change has a condition, so a request that arrives late undoes no other."""

	def __init__(self, seed, password):
		self.accounts = self.organizer, self.guest = [f"soak-{seed}-{role}@{plan.DOMAIN}" for role in ("host", "guest")]
		self.password, self.serial = password, itertools.count()
		self.possible, self.meetings = {}, set()  # see titles_check()
		self.token, self.copies = "", {}  # by name, the ETag and the title
		self.findings = set()

	def sync(self, device):
		answer = device.sync_ask(device.calendar, self.token)
		if self.token and answer.status == 403:
			self.token, self.copies = "", {}
			answer = device.sync_ask(device.calendar)
		if answer.status != 207:
			raise Refused(f"a sync: {answer.status} {answer.body[-200:]}")
		for path in answer.responses:
			name, read = path.removeprefix(device.calendar), device.request("GET", path)
			self.copies.pop(name, None)
			if read.status == 200:
				self.copies[name] = read.headers["ETag"], title_find(read.body)
		self.token = answer.xml.findtext("{DAV:}sync-token")
		titles = {name: title for name, (_, title) in self.copies.items()}
		self.findings.update(titles_check(self.possible, titles, "of the organizer"))

	def event_build(self, name, title):
		people = f"ORGANIZER:mailto:{self.organizer}", f"ATTENDEE;PARTSTAT=NEEDS-ACTION:mailto:{self.guest}"
		return event(name.removesuffix(".ics"), *people if name in self.meetings else (), summary=title)

	def change(self, device, name, title, **condition):
		path = device.calendar + name
		self.possible.setdefault(name, {None}).add(title)
		if title:
			answer = device.put(path, self.event_build(name, title), **condition)
		else:
			answer = device.request("DELETE", path, **condition)
		if answer.status == 403:
			raise Refused(f"a change of {name}: {answer.cause}")
		if answer.status < 300:
			self.possible[name] = {title}
		return answer.status < 300

	def session_run(self, rng, node):
		title = f"e{next(self.serial)}"
		with contextlib.closing(Device(node, self.organizer, self.password)) as device:
			self.sync(device)
			if len(self.copies) >= EVENTS or (self.copies and rng.random() < 0.5):
				name = rng.choice(sorted(self.copies))
				is_kept = len(self.copies) < EVENTS or rng.random() < 0.5
				return self.change(device, name, title if is_kept else None, If_Match=self.copies[name][0])
			if rng.random() < MEETING_SHARE:
				self.meetings.add(f"{title}.ics")
			return self.change(device, f"{title}.ics", title, If_None_Match="*")

	def check(self, node):
		"""Returns the findings. The invitations may still be on their way."""
		with contextlib.closing(Device(node, self.organizer, self.password)) as device:
			self.sync(device)
			self.token, self.copies = "", {}
			self.sync(device)
		with contextlib.closing(Device(node, self.guest, self.password)) as device:
			titles = {name: title_find(data) for name, data in device.contents(device.calendar).items()}
		# The creation of an absent event may have failed.
		expected = {name: {self.copies[name][1]} if name in self.copies else
			    {CANCELLED, None} if len(self.possible[name]) > 1 else {CANCELLED} for name in self.meetings}
		return [*sorted(self.findings), *titles_check(expected, titles, "of the guest")]
