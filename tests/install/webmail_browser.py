# SPDX-License-Identifier: GPL-2.0-or-later
"""A user's day in the webmail, in Chromium. Screenshots at a laptop's and a phone's width go to build/test/webmail."""
import base64
import email
import email.policy
import os
import re
import time

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from osnc.browser import ENTER, TAB
from osnc.wait import wait_for
from webmail_site import HOST, PASSWORD, SECTIONS, URL

ANNA, BEN = "anna@example.org", "ben@example.org"
CONFIRMED = "//div[@id='messagestack']/div[contains(@class, 'confirmation')]"
MESSAGES = [
	("Offers <win@offers.example>", "You have won", "Claim your prize."),
	("Mia Larsen <mia@client.example>", "Budget for next year", "The figures follow on Monday."),
	("Zoe Adler <zoe@client.example>", "Notes from the workshop", "Thank you all for coming."),
	(f"Ben Okafor <{BEN}>", "Lunch on Friday?",
	 "Hello Anna,\n\nShall we try the new place by the river? Please send me the menu.\n\nBen"),
]


def message_format(sender, subject, text):
	head = f"From: {sender}\nTo: {ANNA}\nSubject: {subject}\nDate: Mon, 3 Mar 2025 12:00:00 +0000\n"
	return f"{head}Message-ID: <{time.time_ns()}@client.example>\n\n{text}\n"


class User:
	def __init__(self, site, browser):
		self.site, self.browser = site, browser
		browser.devtools("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
		browser.emulate(1280, 720)

	def look(self, name):
		for device, *screen in ("phone", 360, 740), ("laptop", 1280, 720):
			self.browser.emulate(*screen)
			time.sleep(0.5)  # Roundcube delays its new layout
			self.browser.screenshot(f"build/test/webmail/{name}-{device}.png")
			assert self.browser.script("return document.documentElement.scrollWidth <= innerWidth"), f"{name} is too wide"

	def idle_wait(self):
		wait_for("Roundcube", lambda: self.browser.script("return window.rcmail && rcmail.loaded && !rcmail.busy"))

	def password_enter(self):
		self.browser.type("//input[@name='user']", ANNA)
		self.browser.press(TAB + PASSWORD + ENTER)

	def message_select(self, subject):
		self.idle_wait()
		self.browser.click(f"//table[@id='messagelist']//tr[contains(., '{subject}')]//span[contains(@class, 'fromto')]")

	def log_in(self):
		browser = self.browser
		browser.open(f"https://{HOST}/second-factor")
		self.password_enter()
		browser.element("//form//code")
		totp = TOTP(base64.b32decode(browser.script("return document.querySelector('form code').innerText")), 6, SHA1(), 30)
		browser.type("//input[@name='password']", PASSWORD)
		browser.type("//input[@name='code']", totp.generate(time.time()).decode() + ENTER)
		browser.element("//*[contains(., 'The second factor is on')]")
		browser.devtools("Network.clearBrowserCookies")

		browser.open(URL)
		browser.element("//input[@name='user']")
		self.look("login")
		self.password_enter()
		# Each code works once.
		browser.type("//input[@name='code']", totp.generate(time.time() + 30).decode() + ENTER)
		browser.element(f"//span[contains(@class, 'username') and .='{ANNA}']")

	def read(self):
		self.message_select("Lunch on Friday?")
		self.browser.frame("//iframe[@id='messagecontframe']")
		self.browser.element("//div[@id='messagebody'][contains(., 'by the river')]")
		assert "2025-03-03 21:00" in self.browser.script("return document.body.innerText"), "not the browser's time zone"
		self.browser.frame(None)
		self.look("mail")

	def reply(self):
		browser, menu = self.browser, self.site.scratch / "menu.bin"
		menu.write_bytes(os.urandom(3 << 20))
		browser.follow("//ul[@id='toolbar-menu']//a[contains(@class, 'reply') and not(contains(@class, 'disabled'))]")
		self.idle_wait()
		browser.type("//textarea[@id='composebody']", "Avec plaisir, à midi.")
		browser.type("//input[@type='file' and @name='_attachments[]']", str(menu))
		browser.element("//ul[@id='attachment-list']/li[not(contains(@class, 'uploading'))][contains(., 'menu.bin')]")
		self.look("reply")
		browser.follow("//button[contains(@class, 'send')]")
		received, = wait_for("the reply", lambda: self.site.messages(BEN), interval=1)
		reply = email.message_from_bytes(received, policy=email.policy.default)
		assert (reply["From"], reply["Subject"]) == (f"Anna Berg <{ANNA}>", "Re: Lunch on Friday?"), reply.items()
		assert "Avec plaisir, à midi." in reply.get_body().get_content()
		assert [part.get_content() for part in reply.iter_attachments()] == [menu.read_bytes()]
		assert len(self.site.messages(ANNA, "Sent")) == 1

	def junk(self):
		self.message_select("You have won")
		# Roundcube ignores a button while it loads the preview.
		self.browser.frame("//iframe[@id='messagecontframe']")
		self.browser.element("//div[@id='messagebody'][contains(., 'Claim your prize')]")
		self.browser.frame(None)
		self.idle_wait()
		self.browser.click("//ul[@id='toolbar-menu']//a[contains(@onclick, '.junk') and not(contains(@class, 'disabled'))]")
		wait_for("the move to Junk", lambda: self.site.messages(ANNA, "Junk"), interval=1)
		assert " 1 junk " in self.site.run("porcupinectl junk train; porcupinectl junk status")

	def filter_make(self):
		browser = self.browser
		browser.follow("//div[@id='taskmenu']//a[contains(@class, 'settings')]")
		browser.follow("//li[contains(@class, 'filter')]/a")
		browser.click("//div[@id='layout-content']//a[contains(@class, 'create') and not(contains(@class, 'disabled'))]")
		browser.frame("//iframe[@id='filter-box']")
		browser.type("//input[@name='_name']", "Invoices")
		browser.type("//td[@class='rowtargets']//div[contains(@class, 'multi-input')]//input", "Invoice")
		browser.click("//select[starts-with(@name, '_action_mailbox')]/option[contains(., 'Archive')]")
		browser.click("//button[contains(@class, 'submit')]")
		browser.frame(None)
		browser.element(CONFIRMED)
		self.look("filter")
		self.site.deliver([ANNA], message_format("zoe@client.example", "Invoice 7", "Due soon."))
		assert len(wait_for("the filed message", lambda: self.site.messages(ANNA, "Archive"), interval=1)) == 1

	def log_out(self):
		browser = self.browser
		browser.follow("//a[@id='portal']")
		self.look("portal")
		browser.click("//a[@href='/webmail']")
		browser.element("//table[@id='messagelist']")
		self.idle_wait()
		browser.click("//a[contains(@class, 'logout')]")
		for url in None, URL, f"https://{HOST}/":
			if url:
				browser.open(url)
			browser.element("//input[@name='user']")

	def elsewhere_use(self):
		"""The guide's lines, in Debian's own settings file, with PHP's web server."""
		lines = re.search(r"```php\n(.*?)```", SECTIONS["A Roundcube elsewhere"], re.S)[1]
		with self.site.file("/etc/roundcube/config.inc.php").open("a") as settings:
			settings.write(lines)
		self.site.run("systemd-run --unit=elsewhere --uid=www-data php -S 127.0.0.1:8000 -t /var/lib/roundcube/public_html\n"
			      "until curl -so /dev/null http://127.0.0.1:8000/; do sleep 0.1; done")
		self.site.follow("A Roundcube elsewhere")
		browser = self.browser
		browser.open("http://127.0.0.1:8000/")
		browser.type("//input[@name='_user']", ANNA)
		browser.type("//input[@name='_pass']", PASSWORD + ENTER)
		browser.element("//table[@id='messagelist']//tr[contains(., 'Budget')]")
		browser.open("http://127.0.0.1:8000/?_task=settings&_action=plugin.managesieve")
		browser.element("//table[@id='filterslist']//td[contains(., 'Invoices')]")
		browser.open(f"http://127.0.0.1:8000/?_task=mail&_action=compose&_to={BEN}&_subject=Elsewhere&_body=Hello")
		self.idle_wait()
		browser.follow("//button[contains(@class, 'send')]")
		wait_for("the message", lambda: b"Subject: Elsewhere" in self.site.messages(BEN)[-1], interval=1)
		self.site.run("systemctl stop elsewhere")
