# SPDX-License-Identifier: GPL-2.0-or-later
"""Follows "First steps" of the mail guide on a host, with a DNS server, an authority and another mail server around it.

The commands run as printed, except that Pebble's URL replaces the name of the authority.
"""
import contextlib
import re
import tempfile

import dkim

from osnc import dns, guide, sink
from osnc.pebble import Pebble
from osnc.wait import wait_for

HOST = "mail.example.org"
ZONE = {HOST: [("A", "192.0.2.1")], "1.2.0.192.in-addr.arpa": [("PTR", HOST)],
	"example.net": [("MX", 10, "mx.example.net")], "mx.example.net": [("A", "192.0.2.25")]}
LOGIN = r"""
browse() { curl -fsSL --connect-to ::127.0.0.1: -b /run/cookies -c /run/cookies "$@"; }
console=${console/127.0.0.1/mail.example.org}
token=$(browse "$console" | grep -oP 'name=token value=\K\w+' | sed -n 1p)
browse -d "token=$token" -d user=anna@example.org --data-urlencode "password=$password" "${console}login" >/run/page
grep -o /logout /run/page
browse "${console}accounts" >/run/page
grep -o postmaster@example.org /run/page
"""


def printed(host, label):
	return next(line.split()[-1] for line in host.printed if line.startswith(label))


def steps_read(page):
	"""Returns the text before and after the records are published."""
	section = guide.sections_read(page)["First steps"]
	commands = "".join(re.findall(r"^```sh\n(.*?)^```$", section, re.M | re.S)).replace("\\\n", "").splitlines()
	assert len(commands) <= 4 and not re.search("[;&|]", re.sub("'.*?'", "", "".join(commands))), commands
	return section.split("\nPublish ")


def steps_follow(host, page):
	with contextlib.ExitStack() as stack:
		steps_run(host, stack, *steps_read(page))


def steps_run(host, stack, before, after):
	outside = host.neighbour_add("192.0.2.1", "192.0.2.25")
	with outside.entered():
		remote = sink.Remote("192.0.2.25", 25)
		names = dns.Names(ZONE, "192.0.2.25", 53, tcp=True)
	pebble = Pebble(stack.enter_context(tempfile.TemporaryDirectory()), names.address,
			prefix=["nsenter", f"--net=/proc/{host.shell.pid}/ns/net"])
	stack.callback(pebble.close)
	host.run("echo nameserver 192.0.2.25 >/etc/resolv.conf")
	host.run(f"cat {pebble.ca_file} {pebble.root_file} >/etc/ssl/certs/ca-certificates.crt")

	host.blocks_follow(before)
	names.publish(dns.records_parse("\n".join(host.printed)))
	host.run(f"password={printed(host, 'Password:')} console={printed(host, 'Console:')}")
	host.run("export SWAKS_OPT_auth_password=$password")
	# The one warning is about this resolver, which has no DNSSEC.
	host.blocks_follow(after.replace("letsencrypt", pebble.url).replace("warnings: 0", "warnings: 1"))

	wait_for("the message", lambda: remote.messages)
	assert dkim.verify(remote.messages[0][2], dnsfunc=lambda name, **_: "".join(ZONE[name.decode()[:-1]][0][1:]).encode())
	host.run(LOGIN)
	host.run("curl -fsS https://mta-sts.example.org/.well-known/mta-sts.txt")
	assert host.has_printed(f"mx: {HOST}")

	# A former server's address, which mail no longer leaves from.
	ZONE[HOST].append(("A", "192.0.2.99"))
	host.run("porcupinectl domain check example.org")
	assert host.has_printed("warning...192.0.2.99 is not an address of this machine...\n...errors: 0, warnings: 2...")
	ZONE[HOST].pop()

	# The machine's own addresses: one that DNS lacks, and a private one behind NAT.
	host.run("ip address add 192.0.2.7 dev eth0; ip route replace default via 192.0.2.25 src 192.0.2.7")
	host.run("! porcupinectl domain check example.org")
	assert host.has_printed(f"{HOST}. IN A 192.0.2.7\nerror...does not authorize 192.0.2.7...")
	host.run("ip address add 10.0.0.2 dev eth0; ip route replace default via 192.0.2.25 src 10.0.0.2")
	host.run("porcupinectl domain check example.org")
	assert host.has_printed("warning...the resolver removes DNSSEC signatures...")
	assert host.has_printed("...warnings: 1...")
