# SPDX-License-Identifier: GPL-2.0-or-later
"""Headless Chromium through WebDriver, in a network namespace that has only loopback."""
import base64
import http.client
import json
import os
import subprocess
import sys

from osnc.ports import port_allocate, port_listens
from osnc.wait import wait_for

TIMEOUT = 300
TAB, ENTER = "\ue004", "\ue007"


def namespace_enter(*options):
	"""Runs the calling test again in a new network namespace, unless it is in one; options are for unshare(1)."""
	if os.environ.get("OSNC_BROWSER_NAMESPACE"):
		return
	unshare = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else []), *options]
	if subprocess.run([*unshare, "true"], check=False).returncode:
		print("cannot create a network namespace")
		sys.exit(77)
	os.environ["OSNC_BROWSER_NAMESPACE"] = "1"
	os.execvp("unshare", [*unshare, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *sys.argv])


class Browser:
	"""A context manager. Elements are named by XPath, and awaited."""

	def __init__(self, home):
		self.port, self.session = port_allocate(), ""
		self.driver = subprocess.Popen(["chromedriver", f"--port={self.port}"], stdout=subprocess.DEVNULL,
					       env={**os.environ, "HOME": home})

	def __enter__(self):
		options = {"args": ["--headless", "--no-sandbox", "--disable-gpu", "--window-size=1280,800"]}
		wanted = {"acceptInsecureCerts": True, "goog:chromeOptions": options, "timeouts": {"implicit": TIMEOUT * 500}}
		try:
			wait_for("chromedriver", lambda: port_listens(self.port))
			self.session = "/session/" + self.call("/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
		except BaseException:
			self.__exit__()
			raise
		return self

	def __exit__(self, *error):
		try:
			if self.session:
				self.call("", method="DELETE")
		finally:
			self.driver.terminate()
			self.driver.wait()

	def call(self, path, body=None, method=None):
		connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
		connection.request(method or ("GET" if body is None else "POST"), self.session + path,
				   None if body is None else json.dumps(body))
		response = connection.getresponse()
		value = json.load(response)["value"]
		connection.close()
		assert response.status == 200, value
		return value

	def open(self, url):
		self.call("/url", {"url": url})

	def script(self, text):
		return self.call("/execute/sync", {"script": text, "args": []})

	def element(self, xpath):
		return "/element/" + next(iter(self.call("/element", {"using": "xpath", "value": xpath}).values()))

	def type(self, xpath, text):
		self.call(self.element(xpath) + "/value", {"text": text})

	def click(self, xpath):
		self.call(self.element(xpath) + "/click", {})

	def frame(self, xpath):
		"""Enters a frame; None returns to the page."""
		self.call("/frame", {"id": xpath and self.call("/element", {"using": "xpath", "value": xpath})})

	def follow(self, xpath):
		"""Clicks, and waits for the next page."""
		self.script("window.previous = true")
		self.click(xpath)
		wait_for("the next page", lambda: self.script("return !window.previous && document.readyState == 'complete'"))

	def devtools(self, command, **parameters):
		return self.call("/goog/cdp/execute", {"cmd": command, "params": parameters})

	def emulate(self, width, height, scheme="light"):
		"""A window cannot be as narrow as a phone."""
		self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
		self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

	def press(self, keys):
		"""Types wherever the focus is."""
		actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
		self.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

	def screenshot(self, path):
		os.makedirs(os.path.dirname(path), exist_ok=True)
		with open(path, "wb") as file:
			file.write(base64.b64decode(self.call("/screenshot")))
