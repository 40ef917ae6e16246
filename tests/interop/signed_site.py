# SPDX-License-Identifier: GPL-2.0-or-later
"""A signed root zone on nsd, its domains' mail servers, a policy host and a resolver, on loopback in namespaces."""
import contextlib
import hashlib
import http.server
import itertools
import os
import pathlib
import re
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.rcode
import dns.rrset
from osnc.sink import Remote
from routing import Site

if "--inside" not in sys.argv:
	if os.getuid():
		print("needs root")
		sys.exit(77)
	os.execvp("unshare", ["unshare", "--net", "--mount", "--propagation", "private", sys.argv[0], "--inside",
			      *sys.argv[1:]])

NAME_SERVER, STRIPPING_SERVER, POLICY_HOST, DEAD_HOST = "127.0.0.63", "127.0.0.64", "127.0.0.80", "127.0.0.81"
RESOLVER = "127.0.0.55"
HIDDEN_HOSTS = "mx.denied-host.example.", "mx.denied-ipv6.example."
DNS64 = {"mx.far.example.": "::1", "mx.near.example.": "::1"}  # only the second has a route for IPv4
SOA = "$TTL 300\n@ SOA ns.example. admin.example. 1 300 300 300 300\n@ NS ns.example.\n"
ENFORCE = "version: STSv1\r\nmode: enforce\r\nmx: mx.DOMAIN\r\nmax_age: 86400\r\n"
stack = contextlib.ExitStack()
work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
addresses = (f"127.0.1.{i}" for i in itertools.count(1))
remotes, policies, fetches, queries = {}, {}, [], []
signed, unsigned = [], []


def run(*words):
	return subprocess.run(words, cwd=work, check=True, capture_output=True).stdout


def certificate(name, *hosts, issuer="authority"):
	"""Returns the paths of the chain and the key. Without hosts: an authority."""
	options = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if hosts and issuer else []
	if hosts:
		options += ["-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=DNS:" + ",DNS:".join(hosts)]
	run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
	    "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem", *options)
	if hosts and issuer:
		with open(work / f"{name}.pem", "a") as chain:
			chain.write((work / f"{issuer}.pem").read_text())
	return work / f"{name}.pem", work / f"{name}.key"


def common_name_certificate(host):
	run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
	    "-subj", f"/CN={host}", "-keyout", f"{host}.key", "-out", f"{host}.pem", "-CA", "authority.pem",
	    "-CAkey", "authority.key", "-addext", "basicConstraints=CA:FALSE")
	return work / f"{host}.pem", work / f"{host}.key"


def tlsa(usage, name):
	first = re.search(r"-----BEGIN.*?END CERTIFICATE-----", (work / f"{name}.pem").read_text(), re.S)[0]
	return f"{usage} 0 1 {hashlib.sha256(ssl.PEM_cert_to_DER_cert(first)).hexdigest()}"


def host_add(host, tls, record=None, zone=signed):
	address = next(addresses)
	remotes[host] = stack.enter_context(contextlib.closing(Remote(address, 25, tls=tls)))
	zone.append(f"{host}. A {address}")
	if record:
		zone.append(f"_25._tcp.{host}. TLSA {record}")


def domain_add(name, tls, record=None, policy=None, zone=signed, policy_host=POLICY_HOST):
	"""policy: the text, or (status, media type, text)."""
	domain = f"{name}.example"
	zone.append(f"{domain}. MX 10 mx.{domain}.")
	host_add(f"mx.{domain}", tls, record, zone)
	if policy:
		policy_add(domain, policy, zone, policy_host)


def policy_add(domain, policy, zone=signed, policy_host=POLICY_HOST):
	zone += [f'_mta-sts.{domain}. TXT "v=STSv1; id=1;"', f"mta-sts.{domain}. A {policy_host}"]
	status, kind, text = (200, "text/plain; charset=utf-8", policy) if isinstance(policy, str) else policy
	policies[f"mta-sts.{domain}"] = status, kind, text.replace("DOMAIN", domain).encode()


class PolicyHandler(http.server.BaseHTTPRequestHandler):
	answering = threading.Event()
	answering.set()

	def do_GET(self):
		fetches.append((self.headers["Host"], self.path))
		self.answering.wait()
		status, kind, body = policies[self.headers["Host"]]
		self.send_response(status)
		self.send_header("Content-Type", kind)
		self.send_header("Content-Length", str(len(body)))
		self.send_header("Location", "https://mta-sts.sts.example/.well-known/mta-sts.txt")
		self.end_headers()
		self.wfile.write(body)

	def log_message(self, *words):
		pass


class ResolverHandler(socketserver.BaseRequestHandler):
	"""Forwards to nsd, and forges some answers."""
	faults = {}  # {pattern of a question: "fail", "drop", "deny", or the seconds by which every answer is late}
	unmuted = threading.Event()

	def handle(self):
		query = dns.message.from_wire(self.request[0])
		question = query.question[0].to_text()
		queries.append(question.lower())
		name = question.split()[0].lower()
		fault = next((fault for pattern, fault in self.faults.items() if re.search(pattern, question)), 0)
		denied = question in ("denied.example. IN MX", "denied-no-mx.example. IN MX") or name in HIDDEN_HOSTS
		mute = name == "_mta-sts.mute.example."
		if fault == "drop":
			return
		if mute:
			self.unmuted.wait()
		answer = dns.message.make_response(query, recursion_available=True)
		if fault == "fail" or mute or question == "mx.failing-host.example. IN A":
			answer.set_rcode(dns.rcode.SERVFAIL)
		elif denied or fault == "deny":
			answer.set_rcode(dns.rcode.NXDOMAIN)
		elif question == "forged.example. IN MX":
			answer.answer.append(dns.rrset.from_text("forged.example.", 300, "IN", "MX", "10 mx.plain.example."))
		elif name in DNS64 and question.endswith(" AAAA") and not query.flags & dns.flags.CD:
			answer.answer.append(dns.rrset.from_text(name, 300, "IN", "AAAA", DNS64[name]))
		else:
			time.sleep(fault)
			answer = dns.query.udp(query, NAME_SERVER, timeout=60)
			answer.flags |= dns.flags.RA
		with contextlib.suppress(OSError):  # the test has ended
			self.request[1].sendto(answer.to_wire(), self.client_address)


def server_start(server):
	server.daemon_threads = True
	stack.enter_context(server)
	threading.Thread(target=server.serve_forever, daemon=True).start()
	stack.callback(server.shutdown)


def nsd_start(address, zones):
	conf = work / f"{address}.conf"
	conf.write_text(f'server:\n ip-address: {address}\n username: ""\n database: ""\n pidfile: ""\n zonesdir: "{work}"\n'
			f' zonelistfile: ""\n xfrdfile: ""\n xfrdir: "{work}"\n rrl-ratelimit: 0\n'
			"remote-control:\n control-enable: no\n"
			+ "".join(f'zone:\n name: "{name}"\n zonefile: "{file}"\n' for name, file in zones.items()))
	server = stack.enter_context(subprocess.Popen(["/usr/sbin/nsd", "-d", "-c", conf], stderr=subprocess.DEVNULL))
	stack.callback(server.terminate)
	for _ in range(300):
		with contextlib.suppress(dns.exception.Timeout):
			if dns.query.udp(dns.message.make_query(".", "SOA"), address, timeout=0.2).answer:
				return
	raise AssertionError("nsd does not answer")


def domains_add():
	certificate("authority")
	certificate("private")
	own = certificate("own", "unrelated.example", issuer=None)
	trusted = certificate("trusted", *(f"mx.{name}.example" for name in ("sts", "unlisted", "wins", "wild", "deep")))
	private = certificate("issued", "mx.ta.example", issuer="private")
	good, bad = tlsa(3, "own"), tlsa(3, "private")

	domain_add("ee", own, good)
	domain_add("ta", private, tlsa(2, "private"))
	domain_add("ta-name", private, tlsa(2, "private"))
	domain_add("mismatch", own, bad)
	domain_add("stripped", None, good)
	domain_add("unusable", own, tlsa(1, "private"))
	domain_add("unusable-plain", None, tlsa(1, "private"))
	domain_add("plain", None)
	domain_add("no-tlsa", own)
	domain_add("excepted", own, bad, ENFORCE)
	domain_add("forged", own, good)
	domain_add("broken", own, bad)
	domain_add("denied", own, good)
	host_add("denied-no-mx.example", own, good)
	for name in "denied-host", "failing-host":
		domain_add(name, own, good)
	signed.extend(f"denied-ipv6.example. MX 10 {host}.example." for host in ("absent", "mx.denied-ipv6"))
	signed.extend(["mx.denied-ipv6.example. AAAA ::1", "null.example. MX 0 .", "no-host.example. MX 10 absent.example."])
	domain_add("near", own, good)
	signed.extend(["far.example. MX 10 mx.far.example.", "mx.far.example. A 192.0.2.25",
		       f"_25._tcp.mx.far.example. TLSA {good}"])
	remotes["translator"] = stack.enter_context(contextlib.closing(Remote("::1", 25, tls=own)))
	domain_add("bogus-mx", own, good)
	domain_add("bogus-tlsa", own, good)
	domain_add("unsigned", own, bad, zone=unsigned)
	domain_add("backup", own, bad)
	signed.append("backup.example. MX 20 mx2.backup.example.")
	host_add("mx2.backup.example", own, good)
	signed.extend(["alias.example. MX 10 mx.alias.example.", "mx.alias.example. CNAME target.example."])
	host_add("target.example", own, good)
	host_add("no-mx.example", own, good)

	domain_add("sts", trusted, policy=ENFORCE)
	domain_add("wild", trusted, policy="\ufeffVersion : STSv1\n\nmx:*.DOMAIN \nmode: Enforce\nmode: none\nmax_age: 600")
	domain_add("deep", trusted, policy=ENFORCE.replace("mx.DOMAIN", "*.example"))
	domain_add("unlisted", trusted, policy=ENFORCE.replace("mx.DOMAIN", "other.DOMAIN"))
	domain_add("untrusted", certificate("self", "mx.untrusted.example", issuer=None), policy=ENFORCE)
	domain_add("misnamed", trusted, policy=ENFORCE)
	domain_add("sts-plain", None, policy=ENFORCE)
	domain_add("testing", own, policy=ENFORCE.replace("enforce", "testing"))
	domain_add("both", own, good, ENFORCE)
	domain_add("wins", trusted, bad, ENFORCE)
	domain_add("redirect", own, policy=(301, "text/plain", ENFORCE))
	domain_add("html", own, policy=(200, "text/html", ENFORCE))
	domain_add("huge", own, policy=ENFORCE + "x: y\r\n" * 20000)
	domain_add("invalid", own, policy=ENFORCE.replace("86400", "soon"))
	domain_add("impostor", own, policy=ENFORCE)
	domain_add("dead", own, policy=ENFORCE, policy_host=DEAD_HOST)
	domain_add("mute", own)
	domain_add("common-name", common_name_certificate("mx.common-name.example"), policy=ENFORCE)
	domain_add("shared", own, bad, ENFORCE)
	signed.extend(f"{name}.example. MX 10 mx.shared.example." for name in ("customer", "diverted"))
	policy_add("diverted.example", ENFORCE)
	for verb in "ehlo", "mail", "data":
		domain_add(f"drops-{verb}", own)
	for name in "late-mx", "late-tlsa":
		domain_add(name, own, good)
	for name in "saved", "lifted", "late-policy", "recovered":
		domain_add(name, own, policy=ENFORCE)


def site_start():
	unittest.addModuleCleanup(stack.close)
	run("ip", "link", "set", "lo", "up")
	domains_add()
	os.environ["SSL_CERT_FILE"] = str(work / "authority.pem")

	(work / "root").write_text(f"$ORIGIN .\n{SOA}unsigned.example. NS ns.example.\n" + "\n".join(signed) + "\n")
	(work / "child").write_text(f"$ORIGIN unsigned.example.\n{SOA}" + "\n".join(unsigned) + "\n")
	key = run("ldns-keygen", "-k", "-a", "ECDSAP256SHA256", ".").decode().strip()
	run("ldns-signzone", "-i", "20200101000000", "-o", ".", "root", key)
	(work / f"{key}.key").rename(work / "anchor")
	zone = (work / "root.signed").read_text()
	for pattern in r"^(bogus-mx\.example\.\s.*\sMX\s+)10", r"^(_25\._tcp\.mx\.bogus-tlsa\.example\.\s.*IN\sTLSA\s+)3":
		zone, count = re.subn(pattern, r"\g<1>1", zone, flags=re.M)
		assert count == 1, pattern
	(work / "root.signed").write_text(zone)
	nsd_start(NAME_SERVER, {".": "root.signed", "unsigned.example": "child"})
	nsd_start(STRIPPING_SERVER, {".": "root"})

	context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
	context.load_cert_chain(*certificate("policies", *(host for host in policies if "impostor" not in host)))
	server = http.server.ThreadingHTTPServer((POLICY_HOST, 443), PolicyHandler)
	server.socket = context.wrap_socket(server.socket, server_side=True)
	server_start(server)
	server_start(socketserver.ThreadingUDPServer((RESOLVER, 53), ResolverHandler))
	stack.callback(ResolverHandler.unmuted.set)
	stack.enter_context(socket.create_server((DEAD_HOST, 443)))


class Sender(Site):
	base = {"queue.smarthost": None, "queue.dns": [RESOLVER], "queue.trust_anchor": str(work / "anchor")}
	serial = itertools.count()
	header = ""

	def submit(self, name):
		recipient = f"user{next(self.serial)}@{name}.example"
		self.sendmail(recipient, text=f"{self.header}Subject: test\n\ntext\n".encode())
		return recipient

	def outcome(self, recipient):
		"""Waits for the first attempt, and returns its line of the trace."""
		def lines():
			text = self.admin.ctl("trace", recipient).stdout
			return re.findall(r"^.*\b(?:sent|deferred|bounced|dropped)\b.*$", text, re.M)

		self.cluster.wait(f"an attempt for {recipient}", lines)
		return lines()[0]

	@staticmethod
	def receivers(recipient):
		return [host for host, remote in remotes.items() for message in remote.messages if recipient in message[1]]

	def expect(self, kind, cases):
		"""cases: {domain: text of the outcome}. Returns the recipients."""
		recipients = {name: self.submit(name) for name in cases}
		for name, recipient in recipients.items():
			with self.subTest(name):
				line = self.outcome(recipient)
				self.assertRegex(line, rf"\b{kind}\b")
				self.assertIn(cases[name], line)
				self.assertEqual(len(self.receivers(recipient)), kind == "sent")
		return recipients

	def setUp(self):
		"""Deferred mail stays in the queue."""

	def unavailable(self):
		return sum(node.metric("porcupined_dane_unavailable") for node in self.cluster.nodes)


SHIPPED = {**Sender.base, "queue.dane": True, "queue.mta_sts": True, "queue.tls_required_header": True}


def main():
	unittest.main(warnings="ignore", argv=[word for word in sys.argv if word != "--inside"])
