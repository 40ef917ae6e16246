# SPDX-License-Identifier: GPL-2.0-or-later
"""A user of the webmail without a browser: makes the requests of Roundcube's pages."""
import collections
import html
import http.client
import json
import re
import ssl
import urllib.parse


class Reader:
	"""Keeps cookies and a connection for each host, and follows redirections. Every name is at one IP address."""

	def __init__(self, url, address="127.0.0.1"):
		self.home = self.url = url
		self.address, self.status, self.text = address, 0, ""
		self.cookies, self.connections = collections.defaultdict(dict), {}

	def close(self):
		while self.connections:
			self.connections.popitem()[1].close()

	def connection_open(self, url):
		context = ssl.create_default_context()
		context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
		plain = http.client.HTTPConnection(self.address, url.port or 443, timeout=300)
		plain.connect()
		plain.sock = context.wrap_socket(plain.sock, server_hostname=url.hostname)
		plain.host, plain.auto_open = url.hostname, 0  # for the field Host; the name is never resolved
		return plain

	def exchange(self, url, body, headers):
		"""Like a browser, repeats a request once if the server has closed an idle connection."""
		cookies = "; ".join(f"{name}={value}" for name, value in self.cookies[url.hostname].items())
		while True:
			kept = self.connections.pop(url.netloc, None)
			connection = kept or self.connection_open(url)
			try:
				connection.request("GET" if body is None else "POST", f"{url.path}?{url.query}".rstrip("?"), body,
						   {"Host": url.netloc, "Cookie": cookies, **headers})
				response = connection.getresponse()
				self.status, self.body = response.status, response.read()
			except (ConnectionError, ssl.SSLError):
				connection.close()
				if kept:
					continue
				raise
			if not response.will_close:
				self.connections[url.netloc] = connection
			return response

	def request(self, target, body=None, content_type="application/x-www-form-urlencoded"):
		"""A dictionary is sent as a form. Returns the text of the last page."""
		self.url = urllib.parse.urljoin(self.url, target)
		url = urllib.parse.urlsplit(self.url)
		body = urllib.parse.urlencode(body) if isinstance(body, dict) else body
		response = self.exchange(url, body, {} if body is None else {"Content-Type": content_type})
		self.text = self.body.decode(errors="replace")
		for field in response.headers.get_all("Set-Cookie", []):
			name, value = field.split(";")[0].split("=", 1)
			self.cookies[url.hostname][name] = value
			if "Max-Age=0" in field:
				del self.cookies[url.hostname][name]
		if location := response.getheader("Location"):
			return self.request(location)
		if script := re.search(r'location\.replace\((".*?")\)</script>$', self.text):
			return self.request(json.loads(script[1]))
		if refresh := re.search(r"http-equiv=refresh content=['\"]0; ?url=([^'\"]*)", self.text):
			return self.request(html.unescape(refresh[1]))
		return self.text

	def is_at_login(self):
		return not self.url.startswith(self.home) and "name=password" in self.text

	def login(self, user, password):
		self.request(self.home)
		assert self.is_at_login(), (self.url, self.status, self.text)
		hidden = re.findall(r"<input type=hidden name=(\w+) value=(?:'([^']*)'|\"([^\"]*)\"|([^>]*))>", self.text)
		form = {name: html.unescape("".join(values)) for name, *values in hidden}
		action = re.search(r"<form[^>]* action=['\"]?([^'\" >]*)", self.text)[1]
		self.request(html.unescape(action), {**form, "user": user, "password": password})
		assert self.url.startswith(self.home) and self.status == 200, (self.url, self.status, self.text)
		self.token = self.variable("request_token")
		return self

	def variable(self, name):
		"""Of the last page's script."""
		return json.JSONDecoder().raw_decode(self.text.split("rcmail.set_env(", 1)[1])[0][name]

	def page(self, task, action="", form=None, **parameters):
		query = {"_task": task, "_action": action, **{f"_{name}": value for name, value in parameters.items()}}
		self.request(f"{self.home}?{urllib.parse.urlencode(query)}", form and {"_token": self.token, **form})
		assert self.url.startswith(self.home) and self.status == 200, (self.url, self.status, self.text[:500])
		return self.text

	def commands(self, task, action, **parameters):
		"""Returns the script that answers a request in the background."""
		return json.loads(self.page(task, action, remote=1, **parameters))["exec"]

	def uids(self, mailbox="INBOX"):
		return [int(uid) for uid in re.findall(r"add_message_row\((\d+)", self.commands("mail", "list", mbox=mailbox))]

	def contact_add(self, address):
		self.page("addressbook", "save", {"_source": 0, "_firstname": "A", "_surname": "B", "_email[]": address,
						  "_subtype_email[]": "home"}, framed=1)

	def contacts(self):
		return re.findall(r'"email":"(.*?)"', self.commands("addressbook", "list", source=0))

	def senders(self):
		self.page("mail", "compose")
		return sorted(identity["email"] for identity in self.variable("identities").values())

	def upload(self, data):
		"""Attaches a file to the message that senders() has begun. Returns Roundcube's answer."""
		compose = self.compose = self.variable("compose_id")
		part = b'--cut\r\nContent-Disposition: form-data; name="%s"%s\r\n\r\n%s\r\n'
		body = part % (b"_token", b"", self.token.encode()) + part % (b"_attachments[]", b'; filename="data.bin"', data)
		return self.request(f"{self.home}?_task=mail&_action=upload&_id={compose}&_uploadid=1&_remote=1",
				    body + b"--cut--\r\n", "multipart/form-data; boundary=cut")

	def send(self, compose, sender, recipient):
		form = {"_id": compose, "_from": sender, "_to": recipient, "_subject": "Hello", "_message": "Hello"}
		return self.page("mail", "send", form, framed=1)
