# SPDX-License-Identifier: GPL-2.0-or-later
"""The verbs of tools/lab that concern the site. tools/lib/lab/site.sh calls them."""
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys

from osnc import Failure, network, require
from osnc.site import agent, build, plan, story
from osnc.site.site import Site, observer_find

HINTS = """
The site runs. Its accounts are {alice} and {bob}, with the password {password}.
"tools/lab run client COMMAND" runs your own mail client on the IPv4 network. There, {mail} has the
standard ports and a trusted certificate.

  send    tools/lab run client swaks -s {mail} -t {bob} -f you@example.org
  read    tools/lab run client curl -u {bob}:{password} pop3s://{mail}/1
          tools/lab run client mutt -f imaps://{bob}@{mail}/
  Java    tools/lab run desk /run/site/desk/mailer
  manage  tools/lab run node1 porcupinectl cluster status
          tools/lab run router nat64ctl stats
  look    tools/lab status; tools/lab logs -f node1
  break   tools/lab kill node2; tools/lab start node2; tools/lab soak --minutes 5
  stop    tools/lab down          (the next site starts without this one's mail)"""


def hints_print(site):
	print(HINTS.format(alice=plan.ALICE, bob=plan.BOB, mail=plan.MAIL, password=site.password))


def story_run(site, steps):
	try:
		build.site_build(site)
		for step in steps:
			for name in plan.SERVICES:
				site.check_alive(name)
			step(site)
	except (Failure, OSError, subprocess.SubprocessError):
		# A client's error is only the symptom of these.
		require(site.running(), "the site was stopped while it started")
		if site.ask()["statuses"].get("router"):
			site.check_alive("router")
		raise


def site_start(site, *options):
	require(options in ((), ("--check",)), "usage: tools/lab site [--check]")
	require(os.geteuid() == 0 and network.namespaces_available(), "the site needs root, for its namespaces")
	if not options and site.running() and site.ask()["detached"]:
		for name in plan.SERVICES:
			if not site.pid(name):
				service_start(site, name)
		hints_print(site)
		return
	os.umask(0o022)
	supervisor = build.supervisor_start(site)
	with contextlib.ExitStack() as cleanup:
		cleanup.callback(print, f"\nThe site has stopped. Its logs are in {site.path('logs')}.", flush=True)
		cleanup.callback(supervisor.communicate)
		story_run(site, story.CHECK_STEPS if options else story.STEPS)
		if not options:
			site.ask("detach")
			cleanup.pop_all()
	if options:
		print("PASS: the five systems ran the site together")
	else:
		hints_print(site)


def site_stop(site, option=""):
	if site.running():
		site.stop()
		print("stopped the site")
	if option == "--purge":
		shutil.rmtree(site.directory)
		print(f"removed {site.directory}")


def service_name(word):
	name = f"node{word}" if word.isdigit() else word
	require(name in plan.SERVICES, f"'{word}' is not a part of the site: name one of {', '.join(plan.SERVICES)}")
	return name


def service_kill(site, word):
	name = service_name(word)
	pid = site.pid(name)
	site.kill(name)
	print(f"killed {name}, process {pid}" if pid else f"{name} is not running")


def service_start(site, word):
	name = service_name(word)
	require(site.ask()["detached"], "the site is still starting")
	state = "already runs" if site.pid(name) else "is ready"
	site.start(name)
	print(f"{name} {state} as process {site.pid(name)}")


def log_print(site, word, *options):
	os.execvp("tail", ["tail", *options, site.log(service_name(word))])


def status_print(site):
	if not site.running():
		sys.exit(1)
	ready = site.ask()["detached"]
	print(f"site: {site.directory}{'' if ready else ' (starting)'}")
	for name in plan.SERVICES:
		pid = site.pid(name)
		addresses = f", {plan.IPV6[name]}, for IPv4 clients {plan.IPV4[name]}" if name in plan.NODES else ""
		print(f"{name}: process {pid}{addresses}" if pid else f"{name}: down")
	node = observer_find(site.nodes) if ready else None
	if node:
		print(f"the cluster, as {node.name} sees it:")
		print(site.attempt(node.name, "porcupinectl", "cluster", "status").stdout, end="")


def status_print_json(site):
	status = None
	if site.running():
		status = {"directory": site.directory, "ready": site.ask()["detached"],
			  "pids": {name: site.pid(name) for name in plan.SERVICES}}
	print(json.dumps(status))


def command_run(site, host="", *words):
	hosts = (*plan.HOSTS, "router")
	require(words, f"usage: tools/lab run HOST COMMAND...; the hosts are {', '.join(hosts)}")
	require(host in hosts, f"'{host}' is not a host of the site: name one of {', '.join(hosts)}")
	if host == "router":
		require(site.pid("router"), "the router is down; tools/lab start router boots it")
		with site.namespace("supervisor").entered():
			agent.command_relay(words)
	# This machine's proxies and trust stores do not apply there.
	foreign = ("_PROXY", "_CA_BUNDLE", "SSL_CERT_FILE", "PYTHONPATH")
	environment = {name: value for name, value in os.environ.items() if not name.upper().endswith(foreign)}
	signal.signal(signal.SIGPIPE, signal.SIG_DFL)
	os.execvpe("nsenter", [*site.entry(host, os.getcwd()), *words], environment)


VERBS = {"site": site_start, "down": site_stop, "kill": service_kill, "start": service_start, "logs": log_print,
	 "status": status_print, "json": status_print_json, "run": command_run}


def main():
	for number in signal.SIGINT, signal.SIGTERM:
		signal.signal(number, lambda number, _: sys.exit(128 + number))
	os.environ["PATH"] += f":{plan.PATH}"
	try:
		VERBS[sys.argv[1]](Site(), *sys.argv[2:])
	except (Failure, OSError, subprocess.SubprocessError) as error:
		sys.exit(f"tools/lab: {error}")


main()
