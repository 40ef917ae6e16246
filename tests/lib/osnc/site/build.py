# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds the site: its files, hosts, networks and services."""
import datetime
import fcntl
import os
import secrets
import shutil
import socket
import subprocess
import sys

from osnc import TOP, Failure, require
from osnc.site import java, plan, services
from osnc.site.narration import quote, step, verify
from osnc.site.site import START_SECONDS
from osnc.wait import wait_for

DIRECTORY_MAX = 70  # leaves room for the sockets below it
VALID_DAYS = 365  # of the certificate and the DNSSEC signatures
UNBOUND = f"""server:
	interface: {plan.IPV6["services"]}
	access-control: ::/0 allow
	username: ""
	chroot: ""
	pidfile: ""
	use-syslog: no
	module-config: "dns64 validator iterator"
	dns64-prefix: {plan.POOL6}
	trust-anchor-file: {plan.INSIDE}/dns/root.key
auth-zone:
	name: "."
	zonefile: {plan.INSIDE}/dns/root.signed
	for-downstream: no
"""


def tool_run(*words, **options):
	done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, **options)
	require(not done.returncode, f"{' '.join(map(str, words))}: status {done.returncode}\n{done.stderr}")
	return done.stdout.strip()


def directory_claim(site):
	"""Empties the site's directory, and returns a descriptor that locks it."""
	require(len(os.fsencode(site.directory)) <= DIRECTORY_MAX and len(site.directory.split()) == 1,
		f"cannot use {site.directory}: it has white space or more than {DIRECTORY_MAX} bytes; set OSNC_LAB=DIR")
	os.makedirs(site.directory, exist_ok=True)
	lock = os.open(site.directory, os.O_RDONLY)
	try:
		fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
	except BlockingIOError:
		raise Failure(f"a site is already running or starting in {site.directory}; tools/lab down stops it") from None
	entries = list(os.scandir(site.directory))
	require(not entries or site.path("supervisor").is_socket(), f"{site.directory} is not a lab's; set OSNC_LAB=DIR")
	for entry in entries:
		if entry.is_dir(follow_symlinks=False):
			shutil.rmtree(entry)
		elif entry.path != site.control:
			os.unlink(entry)
	return lock


def supervisor_start(site):
	"""The site ends with the caller, even if that is killed, until it asks the supervisor to detach."""
	lock = directory_claim(site)
	site.path("supervisor").unlink(missing_ok=True)
	with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
		listener.bind(site.control)
		os.chmod(site.control, 0o600)
		listener.listen()
		site.path("logs").mkdir()
		inherited = {name: value for name, value in os.environ.items() if name.startswith(("OSNC_", "HOME", "XDG_"))}
		with open(site.log("supervisor"), "wb") as log:
			return subprocess.Popen(
				["unshare", "--net", "--mount", "--pid", "--kill-child", sys.executable, "-I",
				 f"{services.HERE}/supervisor.py", str(listener.fileno())],
				stdin=subprocess.PIPE, stdout=log, stderr=log, pass_fds=[listener.fileno(), lock], cwd="/",
				start_new_session=True, env={**inherited, "PATH": plan.PATH})


def files_install(site):
	step("packages, build and installation")
	require(not subprocess.run([f"{TOP}/tools/setup", "site"]).returncode, "cannot install the packages")
	kernel = tool_run(f"{TOP}/kmod/scripts/kernels", os.environ.get("OSNC_KERNEL", "6.12"))
	prefix = site.path("prefix")
	print(f"$ make install modules-install KERNEL={kernel} DESTDIR={prefix}", flush=True)
	tool_run("make", "-C", TOP, f"-j{os.cpu_count()}", "install", "modules-install", f"KERNEL={kernel}",
		 f"DESTDIR={prefix}", "PREFIX=/usr")
	site.path("router").mkdir()
	tool_run("clang", "-O2", "-g", "-target", "bpf", f"-I{prefix}/usr/include",
		 f"-I/usr/include/{os.uname().machine}-linux-gnu", "-c", f"{prefix}{plan.EXAMPLE}/guessers.bpf.c",
		 cwd=site.path("router"))


def secrets_create(site):
	site.path("password").touch(0o600)
	site.path("password").write_text(secrets.token_hex(8) + "\n")
	names = [f"DNS:*.{plan.DOMAIN}", *(f"IP:{table[node]}" for node in plan.NODES for table in (plan.IPV4, plan.IPV6))]
	tool_run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
		 "-days", str(VALID_DAYS), "-subj", f"/CN={plan.MAIL}", "-addext", f"subjectAltName={','.join(names)}",
		 "-keyout", "key.pem", "-out", "certificate.pem", cwd=site.directory)


def zone_create(site):
	"""A signed root zone, because the shipped settings validate DNSSEC."""
	server = f"services.{plan.DOMAIN}."
	records = [f". SOA {server} root.{plan.DOMAIN}. 1 3600 600 86400 60", f". NS {server}",
		   f"{plan.DOMAIN}. MX 10 {plan.MAIL}.", "remote.example. MX 10 mx.remote.example.",
		   f"mx.remote.example. A {plan.REMOTE}",
		   # A new site files unproven mail from a client without a name in Junk.
		   *(f'{domain}. TXT "v=spf1 ip4:{plan.REMOTE} ip4:{plan.CLIENT} ip4:{plan.CLIENTS} -all"'
		     for domain in ("remote.example", "client.example")),
		   *(f"{host}.{plan.DOMAIN}. AAAA {address}" for host, address in plan.IPV6.items()),
		   *(f"{plan.MAIL}. AAAA {plan.IPV6[node]}" for node in plan.NODES)]
	directory = site.path("dns")
	directory.mkdir()
	(directory / "root").write_text("\n".join(["$TTL 300", *records, ""]))
	(directory / "unbound.conf").write_text(UNBOUND)
	key = tool_run("ldns-keygen", "-k", "-a", "ECDSAP256SHA256", ".", cwd=directory)
	expiry = datetime.date.today() + datetime.timedelta(days=VALID_DAYS)
	tool_run("ldns-signzone", "-e", f"{expiry:%Y%m%d}", "-o", ".", "root", key, cwd=directory)
	shutil.copy(directory / f"{key}.ds", directory / "root.key")


def host_configure(site, host):
	etc = site.path(f"{host}/etc")
	(etc / "ssl/certs").mkdir(parents=True)
	shutil.copy(site.path("certificate.pem"), etc / "ssl/certs/ca-certificates.crt")
	names = ["127.0.0.1 localhost", "::1 localhost"]
	if host == "client":
		names += [f"{plan.CLIENT} client.{plan.DOMAIN}", f"{plan.REMOTE} mx.remote.example"]
		names += [f"{plan.IPV4[node]} {name}" for node in plan.NODES for name in (plan.MAIL, f"{node}.{plan.DOMAIN}")]
	(etc / "hosts").write_text("\n".join([*names, ""]))
	(etc / "host.conf").write_text("multi on\n")
	(etc / "resolv.conf").write_text("" if host == "client" else f"nameserver {plan.IPV6['services']}\n")
	if host == "services":
		shutil.copytree(site.path("prefix/etc/jvm-broker"), etc / "jvm-broker")
	if host in plan.NODES:
		shutil.copytree(site.path("prefix/etc/porcupine"), etc / "porcupine")
		settings = etc / "porcupine/porcupined.conf"
		text = settings.read_text() + f'limits.nat64_prefixes = [ "{plan.POOL6}", "64:ff9b::/96" ];'
		settings.write_text(f'{text}\ncluster.name = "{host}";\nqueue.trust_anchor = "{plan.INSIDE}/dns/root.key";\n')
		site.path(f"{host}/state/tls").mkdir(parents=True)
		for name in "certificate.pem", "key.pem":
			shutil.copy(site.path(name), site.path(f"{host}/state/tls"))


def hosts_create(site):
	step("two networks in namespaces")
	secrets_create(site)
	zone_create(site)
	switch = site.namespace("supervisor")
	switch.ip("link set lo up", *(f"link add {name} up type bridge mcast_snooping 0" for name in ("lan", "wan")),
		  *(f"tuntap add {tap} mode tap" for tap in services.TAPS), "link set router4 master wan up",
		  "link set router6 master lan up", "link set dev agent up", "address add 10.64.0.1/30 dev agent")
	for host in plan.HOSTS:
		host_configure(site, host)
		site.spawn(f"host-{host}", ["unshare", "--net", "--mount", "--uts", f"{services.HERE}/host.sh", site.directory,
					    host, plan.DOMAIN])
	for host in plan.HOSTS:
		name = f"host-{host}"
		wait_for(name, lambda: site.check_alive(name) or site.logged(name).endswith("ready\n"))
		switch.ip(f"link add name {host} type veth peer name eth0 netns {site.pid(name)}",
			  f"link set dev {host} master {'wan' if host == 'client' else 'lan'} up")
	for host, address in plan.IPV6.items():
		site.namespace(host).ip("link set lo up", "link set eth0 up", f"address add {address}/64 dev eth0 nodad",
					f"route add ::/0 via {plan.ROUTER6}")
	site.clients.ip("link set lo up", "link set eth0 addrgenmode none", "link set eth0 up",
			f"address add {plan.CLIENT}/24 dev eth0", f"address add {plan.REMOTE}/24 dev eth0",
			f"route add local {plan.CLIENTS} dev lo", f"route add default via {plan.ROUTER4}")
	verify(f"{', '.join(plan.IPV6)} have no IPv4 address",
	       not any(site.run(host, "ip", "-4", "address", "show", "eth0") for host in plan.IPV6))
	verify("client has no IPv6 address", not site.run("client", "ip", "-6", "address", "show", "eth0"))


def cluster_wait_healthy(site):
	def is_healthy(node):
		site.check_alive(node.name)
		status = node.status()
		return status.get("healthy") and status["balanced"] and len(status["nodes"]) == len(plan.NODES)

	wait_for("a healthy, balanced cluster", lambda: all(map(is_healthy, site.nodes)), START_SECONDS, 0.5)


def cluster_form(site):
	step("Porcupine: four nodes on the IPv6-only network")
	site.start("dns")
	for name in plan.NODES:
		site.start(name)
	site.run("node1", "porcupinectl", "cluster", "init")
	for name in plan.NODES[1:]:
		# The cluster refuses this during an election.
		token = wait_for("a token", lambda: site.attempt("node1", "porcupinectl", "cluster", "token").stdout.strip())
		member = f"node1.{plan.DOMAIN}:{plan.PORTS['cluster']}"
		print(f"{name}# porcupinectl cluster join {member} TOKEN", flush=True)
		site.run(name, "porcupinectl", "cluster", "join", member, token)
	cluster_wait_healthy(site)
	first = site.nodes[0]
	first.ask("domain.add", domain=plan.DOMAIN)
	for address in plan.ALICE, plan.BOB:
		first.ask("user.add", address=address, password=site.password)
	site.run("node1", "porcupinectl", "role", "set", plan.ALICE, "administrator")
	quote(site.run("node1", "porcupinectl", "cluster", "status"))
	verify("every node has a share of the shards", all(row["replicas"] > 1 for row in first.status()["nodes"]))


def router_wait(site):
	step("the router, in a VM: policyd, the translator and SPINE")
	site.wait_ready("router")
	print(*(line for line in site.logged("router").splitlines() if line.startswith("router# ")), sep="\n")
	os.makedirs(site.remote_mail, exist_ok=True)
	site.start("remote")
	site.start("guard")


def site_build(site):
	files_install(site)
	hosts_create(site)
	site.launch("router")
	cluster_form(site)
	java.broker_prepare(site)
	router_wait(site)
