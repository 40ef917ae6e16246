# SPDX-License-Identifier: GPL-2.0-or-later
"""How each service of the site starts, and how it shows that it is ready."""
import os
import socket
import sys

from osnc import TOP
from osnc.site import agent, plan

HERE = os.path.dirname(os.path.abspath(__file__))
LISTENERS = {"dns": ("services", plan.IPV6["services"], 53), "remote": ("client", plan.REMOTE, plan.PORTS["smtp"])}
TAPS = ("router4", "router6", "agent")  # the router's eth0 to eth2


def on_host(site, host):
	return ["nsenter", "--target", str(site.host_process(host)["inner"]), "--net", "--mount", "--uts"]


def as_user(user, capabilities="-all"):
	"""As the service's unit does."""
	return ["setpriv", "--reuid", user, "--regid", user, "--clear-groups", "--no-new-privs", f"--inh-caps={capabilities}",
		f"--ambient-caps={capabilities}"]


def router_command(site):
	devices = []
	for number, tap in enumerate(TAPS):
		devices += ["-netdev", f"tap,id={tap},ifname={tap},script=no,downscript=no",
			    "-device", f"virtio-net-pci,netdev={tap},mac=02:64:00:00:00:0{number},romfile="]
	kernel, = os.listdir(site.path("prefix/lib/modules"))
	return ["env", f"TMPDIR={site.directory}/router", f"{TOP}/tests/vm/runvm", "--kernel", kernel, "--cpus", "1",
		"--timeout", "inf", "--boot-timeout", "240", "--allow", "^virtio_net .* XDP request \\d+ queues but max is 1",
		*(f"--qemu={word}" for word in devices),
		"--", "bash", "-c", '. "$0"; router_boot "$1"', agent.ROUTER_SCRIPT, site.directory]


def guard_command(site):
	return ["env", "-C", f"{site.directory}/logs", "bash", "-c", 'exec "$@" < <(exec tail -q -n 0 -F node?)', "guard",
		f"{site.directory}/prefix{plan.EXAMPLE}/guessers-watch", "--", sys.executable, "-I", agent.__file__,
		"as_tenant", f"{plan.EXAMPLE}/guessers-block", "spine0", str(plan.BLOCK_SECONDS)]


def command(site, name):
	if name in plan.NODES:
		return [*on_host(site, name), *as_user("porcupine", "+net_bind_service"), "/usr/sbin/porcupined"]
	if name == "broker":
		return [*on_host(site, "services"), *as_user("jvm-broker"), "/usr/sbin/jvm-broker"]
	if name == "dns":
		return [*on_host(site, "services"), "unbound", "-d", "-c", f"{plan.INSIDE}/dns/unbound.conf"]
	if name == "remote":
		return ["nsenter", "--target", str(site.host_process("client")["inner"]), "--net",
			"env", f"PYTHONPATH={TOP}/tests/lib", sys.executable, "-B", "-m", "osnc.site.remote", site.remote_mail]
	return {"router": router_command, "guard": guard_command}[name](site)


def is_ready(site, name):
	if name in plan.NODES:
		return bool(site.nodes[plan.NODES.index(name)].status())
	if name == "broker":
		return not site.attempt("services", "dvmctl", "broker", "status").returncode
	try:
		if name == "router":
			with site.namespace("supervisor").entered():
				agent.command_run(":", 30)
		elif name in LISTENERS:
			host, *address = LISTENERS[name]
			with site.namespace(host).entered():
				socket.create_connection(tuple(address), 10).close()
	except OSError:
		return False
	return True
