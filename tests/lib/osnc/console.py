# SPDX-License-Identifier: GPL-2.0-or-later
"""A small HTTP client for the console and the portal."""
import http.client
import re
import ssl
import urllib.parse

from osnc.ports import port_allocate


def console_enable(node):
	"""Gives a node that has not started the ports "dashboard" and "portal"."""
	node.dashboard_enable()
	node.ports["portal"] = port_allocate()
	node.settings["portal.listen"] = f"127.0.0.1:{node.ports['portal']}"


class Visitor:
	"""Keeps cookies and the token of the last form, and follows no redirect. Setting node moves it to another."""

	def __init__(self, node, listener="dashboard", source="127.0.0.1"):
		self.node, self.listener, self.source = node, listener, source
		self.cookies, self.token = {}, ""
		self.response, self.text, self.location = None, "", None

	def send(self, path, form=None, **headers):
		"""Returns the connection without waiting for the answer. A form, or its bytes, makes it a POST."""
		context = ssl.create_default_context(cafile=self.node.settings["tls.certificate"])
		context.check_hostname = False
		connection = http.client.HTTPSConnection("127.0.0.1", self.node.ports[self.listener], context=context,
							 source_address=(self.source, 0), timeout=300)
		body = urllib.parse.urlencode({"token": self.token, **form}) if isinstance(form, dict) else form
		cookies = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
		connection.request("GET" if form is None else "POST", path, body, {"Cookie": cookies, **headers})
		return connection

	def request(self, path, form=None, **headers):
		"""Returns the status."""
		connection = self.send(path, form, **headers)
		self.response = connection.getresponse()
		self.text = self.response.read().decode()
		connection.close()
		self.location = self.response.getheader("Location")
		for field in self.response.headers.get_all("Set-Cookie", []):
			name, value = field.split(";")[0].split("=", 1)
			self.cookies[name] = value
		self.token = next(iter(re.findall(r"name=token value=(\w+)", self.text)), self.token)
		return self.response.status

	def login(self, user, password, **headers):
		"""Returns 303 after a success, which changes the token: load a page before the next form."""
		self.request("/login")
		return self.request("/login", {"user": user, "password": password}, **headers)

	def page(self, path="/"):
		assert self.request(path) == 200, (path, self.response.status, self.location, self.text)
		return self.text
