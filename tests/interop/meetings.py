# SPDX-License-Identifier: GPL-2.0-or-later
"""Three colleagues on different nodes, of whom Anna organizes the meeting "m"."""
import re

import icalendar

from calendars import DavSite
from invitations import imip, meeting
from origins import SENDER, VerifyingSite
from routing import parse

FAR = "bob@far.example"


def unfold(data):
	return re.sub(rb"\r\n[ \t]", b"", data)


def parts(data):
	return icalendar.Calendar.from_ical(data).walk("VEVENT")


def answers(data, address):
	"""The attendee's PARTSTAT in each part."""
	listed = [part["ATTENDEE"] if isinstance(part["ATTENDEE"], list) else [part["ATTENDEE"]] for part in parts(data)]
	return [line.params["PARTSTAT"] for lines in listed for line in lines if line.lower() == f"mailto:{address}"]


class Office(VerifyingSite, DavSite):
	verify = {"verify.mode": "record"}

	def setUp(self):
		super().setUp()
		self.anna = self.client(self.user(name="Anna"), self.front)
		self.ben, self.cleo = self.client(self.user()), self.client(self.user(), self.admin)

	def path(self, client):
		return f"{client.calendar}m.ics"

	def copy(self, client, path=None):
		"""Waits for all mail."""
		self.cluster.wait_queues_drained(self.admin)
		return unfold(client.get(path or self.path(client)))

	def edit(self, client, old, new, path=None):
		"""Stores the change as a client with the current version does."""
		path = path or self.path(client)
		data = self.copy(client, path)
		self.assertIn(old.encode(), data)
		etag = client.request("HEAD", path).headers["ETag"]
		client.store(path, data.replace(old.encode(), new.encode(), 1), If_Match=etag)

	def answer(self, client, partstat):
		self.edit(client, f"NEEDS-ACTION;RSVP=TRUE:mailto:{client.address}", f"{partstat}:mailto:{client.address}")

	def invite(self, *attendees, **options):
		return self.anna.store(self.path(self.anna), meeting("m", self.anna.address, *attendees, **options))

	def subjects(self, client):
		self.cluster.wait_queues_drained(self.admin)
		return [parse(text)["Subject"] for text in self.inbox(client.address)]

	def outsider(self, client=None):
		address = f"olga@{self.domain()}"
		if client:
			self.admin.ask("user.senders.add", address=client.address, name=address, allow=True)
		return address

	def deliver(self, client, author, data, method):
		self.offer(client.address, author, imip(author, data, method), SENDER)
