# SPDX-License-Identifier: GPL-2.0-or-later
"""A small client of CalDAV and CardDAV, for a node that has the port "portal"; and events and cards for it."""
import base64
import collections
import http.client
import ssl
from xml.etree import ElementTree

from osnc.node import PASSWORD
from osnc.wait import LIMIT, SCALE

NAMESPACES = {"d": "DAV:", "c": "urn:ietf:params:xml:ns:caldav", "a": "urn:ietf:params:xml:ns:carddav",
	      "cs": "http://calendarserver.org/ns/", "i": "http://apple.com/ns/ical/"}
XMLNS = " ".join(f'xmlns:{prefix}="{space}"' for prefix, space in NAMESPACES.items())


def calendar(*lines):
	return "\r\n".join(("BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//test//EN", *lines, "END:VCALENDAR", "")).encode()


def event(uid, *lines, summary="Meeting", start="20400110T100000Z", end="20400110T110000Z"):
	return calendar("BEGIN:VEVENT", f"UID:{uid}", "DTSTAMP:20270101T000000Z", f"DTSTART:{start}", f"DTEND:{end}",
			f"SUMMARY:{summary}", *lines, "END:VEVENT")


def card(uid, name="Ada Lovelace", *lines):
	return "\r\n".join(("BEGIN:VCARD", "VERSION:3.0", f"UID:{uid}", f"FN:{name}", f"N:{name};;;;", *lines, "END:VCARD",
			    "")).encode()


def document(root, content=""):
	return f"<{root} {XMLNS}>{content}</{root}>".encode()


def short(tag):
	"""Returns a name such as d:href."""
	space, _, local = tag[1:].partition("}")
	return next((f"{prefix}:{local}" for prefix, known in NAMESPACES.items() if known == space), tag)


class Answer(collections.namedtuple("Answer", "status headers body")):
	@property
	def xml(self):
		return ElementTree.fromstring(self.body)

	@property
	def refusal(self):
		"""The status, and the name of the precondition or None."""
		names = [short(child.tag) for child in self.xml if short(child.tag) != "d:responsedescription"]
		return self.status, names[0] if names else None

	@property
	def cause(self):
		return self.xml.findtext("d:responsedescription", namespaces=NAMESPACES)

	@property
	def responses(self):
		"""By href: the properties that were found, by their short names; or else the status."""
		assert self.status == 207, self
		found = {}
		for response in self.xml.iterfind("d:response", NAMESPACES):
			status = response.findtext("d:status", namespaces=NAMESPACES)
			href = response.findtext("d:href", namespaces=NAMESPACES)
			assert href not in found, self
			found[href] = int(status.split()[1]) if status else {
				short(element.tag): element for group in response.iterfind("d:propstat", NAMESPACES)
				if " 200 " in group.findtext("d:status", namespaces=NAMESPACES)
				for element in group.find("d:prop", NAMESPACES)}
		return found


class Client:
	"""Keeps its connection. The paths principal, calendar and book are known after the first use of one."""

	def __init__(self, node, address, password=PASSWORD, port="portal", source=None):
		self.address = address
		self.authorization = "Basic " + base64.b64encode(f"{address}:{password}".encode()).decode()
		self.context = ssl._create_unverified_context()
		self.connection = http.client.HTTPSConnection("127.0.0.1", node.ports[port], timeout=LIMIT * SCALE,
							      source_address=source and (source, 0), context=self.context)
		self.known_principal = None

	def close(self):
		self.connection.close()

	def request(self, method, path, body=None, **headers):
		"""A keyword such as If_Match is a header field; one with the value None is left out."""
		fields = {"Authorization": self.authorization, **{name.replace("_", "-"): value for name, value in headers.items()}}
		fields = {name: value for name, value in fields.items() if value is not None}
		if self.connection.sock and self.is_closed_by_peer():
			self.close()
		try:
			self.connection.request(method, path, body, fields)
			response = self.connection.getresponse()
			return Answer(response.status, response.headers, response.read())
		except (OSError, http.client.HTTPException):
			self.close()
			raise

	def is_closed_by_peer(self):
		"""The node closes an idle connection, and sends nothing else between two requests."""
		self.connection.sock.setblocking(False)
		try:
			return not self.connection.sock.recv(1)
		except ssl.SSLWantReadError:
			return False
		except OSError:
			return True
		finally:
			self.connection.sock.settimeout(self.connection.timeout)

	@property
	def principal(self):
		if not self.known_principal:
			self.known_principal = self.properties("/dav/", "d:current-user-principal")["d:current-user-principal"][0].text
		return self.known_principal

	@property
	def calendar(self):
		return f"{self.principal}calendars/default/"

	@property
	def book(self):
		return f"{self.principal}addressbooks/default/"

	def propfind(self, path, *names, depth="0"):
		wanted = "".join(f"<{name}/>" for name in names)
		return self.request("PROPFIND", path, document("d:propfind", f"<d:prop>{wanted}</d:prop>"), Depth=depth)

	def properties(self, path, *names):
		found, = self.propfind(path, *names).responses.values()
		return found

	def members(self, path, *names):
		found = self.propfind(path, *names or ["d:getetag"], depth="1").responses
		del found[path]
		return found

	def report(self, path, name, content):
		return self.request("REPORT", path, document(name, content), Depth="1")

	def put(self, path, body, **headers):
		return self.request("PUT", path, body, Content_Type="text/vcard" if "/addressbooks/" in path else "text/calendar",
				    **headers)

	def store(self, path, body, **headers):
		"""Returns the ETag."""
		answer = self.put(path, body, **headers)
		assert answer.status in (201, 204), answer
		return answer.headers["ETag"]

	def get(self, path):
		answer = self.request("GET", path)
		assert answer.status == 200, answer
		return answer.body

	def contents(self, path):
		"""Returns the bytes of each resource of a collection, by its name."""
		data = "a:address-data" if "/addressbooks/" in path else "c:calendar-data"
		return {href.removeprefix(path): found[data].text.encode() for href, found in self.members(path, data).items()}

	def sync_ask(self, path, token=""):
		return self.report(path, "d:sync-collection",
				   f"<d:sync-token>{token}</d:sync-token><d:sync-level>1</d:sync-level><d:prop><d:getetag/></d:prop>")

	def sync(self, path, token=""):
		"""Returns the next token, and by name the ETag of each change, or None for a deletion."""
		answer = self.sync_ask(path, token)
		changes = {href.removeprefix(path): None if found == 404 else found["d:getetag"].text
			   for href, found in answer.responses.items()}
		return answer.xml.findtext("d:sync-token", namespaces=NAMESPACES), changes

	def query(self, path, condition, data="<c:calendar-data/>"):
		"""Returns by name the data of the events that fulfil a condition, such as a c:time-range."""
		answer = self.report(path, "c:calendar-query", f'<d:prop>{data}</d:prop><c:filter><c:comp-filter name="VCALENDAR">'
				     f'<c:comp-filter name="VEVENT">{condition}</c:comp-filter></c:comp-filter></c:filter>')
		return {href.removeprefix(path): found["c:calendar-data"].text.encode() for href, found in answer.responses.items()}
