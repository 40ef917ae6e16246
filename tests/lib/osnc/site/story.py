# SPDX-License-Identifier: GPL-2.0-or-later
"""What the site does, shown and verified step by step."""
import concurrent.futures
import contextlib
import email
import json
import pathlib

from osnc.site import build, java, plan
from osnc.site.clients import Client, body_of
from osnc.site.narration import quote, step, verify
from osnc.wait import wait_for

SENDER, READER, CROWD, GUESSER, NEIGHBOUR = (f"203.0.113.{number}" for number in range(1, 6))
CONNECTIONS_PER_ADDRESS, GUESSES_PER_CLIENT = 200, 10  # as shipped


def inbound_show(site):
	step("IPv4-only clients use SMTP, POP3 and IMAP through the translator")
	body = Client(site, SENDER).send("node1", plan.CAROL, plan.BOB, "Through the translator")
	for scheme, node in ("pop3s", "node2"), ("imaps", "node3"):
		message = Client(site, READER).read_last(scheme, node, plan.BOB)
		verify(f"a message sent to {plan.IPV4['node1']} is read whole from {scheme}://{plan.IPV4[node]}",
		       body_of(message) == body)
	quote(site.router("nat64ctl stats"))


def outbound_verify(site, node):
	body = Client(site, READER).send(node, plan.BOB, plan.CAROL, "To an IPv4-only server")

	def arrived():
		site.check_alive("router")
		messages = (path.read_text() for path in pathlib.Path(site.remote_mail).glob("*.eml"))
		return next((message for message in messages if body_of(message) == body), None)

	peer = email.message_from_string(wait_for("the message at mx.remote.example", arrived, interval=0.2))["X-Peer"]
	verify(f"mx.remote.example, at {plan.REMOTE}, gets Bob's message whole from {peer}",
	       peer in (plan.IPV4[name] for name in plan.NODES))


def outbound_show(site):
	step("outbound mail reaches an IPv4-only server")
	outbound_verify(site, "node4")


def identity_show(site):
	step("each IPv4 client counts as itself")
	received = email.message_from_string(Client(site, READER).read_last("imaps", "node1", plan.BOB))["Received"]
	quote(f"Received: {received}")
	verify(f"the Received field names {SENDER}", f"[{SENDER}]" in received)

	def traced(address):
		return site.run("node4", "porcupinectl", "trace", address)

	wait_for(f"the trace of {SENDER}", lambda: f"client={SENDER}" in traced(SENDER), interval=0.5)
	quote(traced(SENDER))
	verify(f"the trace has that delivery for {SENDER}, and nothing for {NEIGHBOUR}",
	       "delivered" in traced(SENDER) and "no events" in traced(NEIGHBOUR))
	verify(f"the log names {READER}", f"login protocol=imap client={READER} " in site.logged("node1"))
	with contextlib.ExitStack() as connections:
		def is_greeted(address):
			return connections.enter_context(Client(site, address).connect("node1", "smtp")).recv(512).startswith(b"220")

		greeted = sum(is_greeted(CROWD) for _ in range(CONNECTIONS_PER_ADDRESS + 1))
		verify(f"{CROWD} gets {CONNECTIONS_PER_ADDRESS} connections and no more", greeted == CONNECTIONS_PER_ADDRESS, greeted)
		verify(f"{NEIGHBOUR} is served meanwhile", is_greeted(NEIGHBOUR))


def consumed_count(site):
	rows = (line.split() for line in site.router("as_tenant spinectl stats spine0 guessers").splitlines())
	return sum(int(row[3]) for row in rows if row[2] == "consumed")


def guesser_show(site):
	step("a tenant's SPINE extension drops an address that guesses passwords")
	guesser, neighbour = Client(site, GUESSER), Client(site, NEIGHBOUR)
	quote(site.router("spinectl list spine0"))
	before = consumed_count(site)

	def guess(number):
		return guesser.login(plan.NODES[number % len(plan.NODES)], plan.BOB, f"guess{number}")

	with concurrent.futures.ThreadPoolExecutor(3) as pool:
		replies = list(pool.map(guess, range(1, GUESSES_PER_CLIENT)))
	verify(f"{GUESSER} tries {len(replies)} passwords on the four nodes, and no packet is dropped",
	       all("AUTHENTICATIONFAILED" in reply for reply in replies) and consumed_count(site) == before, replies)
	# The block may overtake the reply, so this one is not awaited.
	with site.tls().wrap_socket(guesser.connect("node1", "imaps"), server_hostname=plan.MAIL) as connection:
		connection.sendall(f"a LOGIN {plan.BOB} guess0\r\n".encode())
		wait_for("the block", lambda: site.check_alive("guard") or f"blocked {GUESSER}\n" in site.logged("guard"))
	verify("after one more, the router drops its packets",
	       guesser.is_dropped("node2", "imaps") and consumed_count(site) > before)
	verify(f"{NEIGHBOUR} logs in to the same account", neighbour.login("node2", plan.BOB, site.password).startswith("OK"))
	with guesser.connect("node2", "smtp") as connection:
		verify("port 25, which the tenant was not granted, stays open", connection.recv(512).startswith(b"220"))


def block_end_show(site):
	step(f"the block ends after {plan.BLOCK_SECONDS} seconds")
	guesser = Client(site, GUESSER)
	verify(f"{GUESSER} connects again", wait_for("the end of the block", lambda: not guesser.is_dropped("node2", "imaps")))


def refusals(site):
	records = map(json.loads, site.router("""grep '"verdict":"refused"' /var/log/osnc/audit || true""").splitlines())
	return [f"{record['subject']}: {record['operation']} {record['object']}" for record in records]


def refusal_verify(site, claim, command, recorded):
	known = len(refusals(site))
	print(f"router# {command}", flush=True)
	status, _, error = site.router_attempt(command)
	quote(error)
	verify(claim, status and wait_for("the audit record", lambda: any(recorded in row for row in refusals(site)[known:])))


def policy_show(site):
	step("policyd admits these modules and this extension, and refuses others")
	allowed = site.router("""grep '"verdict":"allowed"' /var/log/osnc/audit""")
	verify("the audit file has the admission of nat64, spine and guessers",
	       all(f'name=\\"{name}\\"' in allowed for name in ("nat64", "spine", "guessers")), allowed)
	status = site.router("policyctl status")
	verify("every loaded module is one that the policy admits", "would refuse" not in status, status)
	refusal_verify(site, "another module that Debian has signed is refused", "modprobe dummy", 'name="dummy"')
	site.router("(cat $modules/nat64.ko; echo) >/run/altered.ko")
	refusal_verify(site, "nat64.ko with one more byte is refused", "insmod /run/altered.ko", 'name="nat64"')
	refusal_verify(site, "a second extension of the tenant is refused",
		       "as_tenant spinectl install spine0 /usr/local/lib/guessers.bpf.o --name second", 'name="second"')
	refusal_verify(site, "other code under the admitted name is refused",
		       "as_tenant spinectl replace -D spine0 guessers /usr/lib/spine/counter.bpf.o", "load bytecode")
	replaced = site.router("as_tenant spinectl replace spine0 guessers /usr/local/lib/guessers.bpf.o")
	verify("the admitted code loads again", "1 map kept" in replaced, replaced)


def failover_show(site):
	step("node1 is killed")
	sender, reader = Client(site, SENDER), Client(site, READER)
	body = sender.send("node1", plan.CAROL, plan.BOB, "Sent just before node1 died")
	site.kill("node1")
	wait_for("node2 to notice", lambda: "node1 is down" in site.nodes[1].status().get("summary", ""), interval=0.2)
	quote(site.nodes[1].status()["summary"])
	verify("the last message that it accepted is read from node2",
	       body_of(reader.read_last("imaps", "node2", plan.BOB)) == body)
	body = sender.send("node3", plan.CAROL, plan.BOB, "Sent while node1 was down")
	outbound_verify(site, "node4")
	verify("the Java client still works", "read: " in site.java())
	site.start("node1")
	build.cluster_wait_healthy(site)
	verify("node1 returns, and serves the message that arrived without it",
	       body_of(reader.read_last("pop3s", "node1", plan.BOB)) == body)


def router_halt(site):
	step("the router shuts down")
	site.router("router_halt")
	wait_for("the router to shut down", lambda: not site.pid("router"))
	verify("its kernel has logged no warning", site.ask()["statuses"]["router"] == 0, site.logged("router")[-2000:])


STEPS = (inbound_show, outbound_show, identity_show, guesser_show, policy_show, java.client_show)
CHECK_STEPS = (*STEPS, failover_show, block_end_show, router_halt)
