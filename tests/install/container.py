# SPDX-License-Identifier: GPL-2.0-or-later
"""Boots an installed Debian as a container with its own systemd, alone or with others on a virtual LAN."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile

from osnc import dns, guide, network
from osnc.wait import wait_for

# Debian 13's systemd needs the unified hierarchy, whichever the host uses. The container gets a subtree of it.
BOOT = """
echo $$ >"$0/cgroup.procs"
exec unshare --mount sh -ec '
	mount -t tmpfs tmpfs /run
	mount -t tmpfs tmpfs /sys/fs/cgroup
	mount -t cgroup2 cgroup2 /sys/fs/cgroup
	exec systemd-nspawn --quiet --boot --register=no --keep-unit --console=passive --link-journal=no --resolv-conf=off \\
		--timezone=off --capability=CAP_NET_ADMIN --hostname="$1" --directory="$0"' "$1" "$2"
"""


def init_find(cgroup):
	for path in cgroup.glob("*/init.scope/cgroup.procs"):
		return min(map(int, path.read_text().split()), default=None)


def cgroup_remove(cgroup):
	for directory, _, _ in os.walk(cgroup, topdown=False):
		os.rmdir(directory)


@contextlib.contextmanager
def mounted(path, *arguments):
	path.mkdir(0o755, exist_ok=True)
	subprocess.run(["mount", "-t", *arguments, path], check=True)
	try:
		yield path
	finally:
		subprocess.run(["umount", path], check=True)


@contextlib.contextmanager
def disk_create(tree):
	"""Yields the root directory of a new machine. The tree stays unchanged."""
	with tempfile.TemporaryDirectory(dir=os.path.dirname(tree)) as scratch:
		for name in "upper", "work":
			os.mkdir(f"{scratch}/{name}", 0o755)
		layers = f"lowerdir={tree},upperdir={scratch}/upper,workdir={scratch}/work"
		with mounted(pathlib.Path(scratch, "root"), "overlay", "-o", layers, "overlay") as root:
			yield root


@contextlib.contextmanager
def machine_boot(root, hostname="mail.example.org"):
	"""Yields a root shell, which also names the machine's cgroup. The machine is in the caller's network namespace."""
	with contextlib.ExitStack() as stack:
		hierarchy = stack.enter_context(mounted(root.parent / "cgroup", "cgroup2", "cgroup2"))
		own = pathlib.Path("/proc/self/cgroup").read_text().split("0::/")[1].strip()
		cgroup = hierarchy / own / f"osnc-{os.getpid()}-{root.parent.name}"
		cgroup.mkdir()
		stack.callback(cgroup_remove, cgroup)
		nspawn = subprocess.Popen(["sh", "-ec", BOOT, cgroup, root, hostname])
		stack.callback(nspawn.wait)
		stack.callback(nspawn.terminate)
		init = wait_for("the container's systemd", lambda: nspawn.poll() is not None or init_find(cgroup))
		assert nspawn.poll() is None, "the container does not boot"
		host = guide.Host("/run", prefix=("nsenter", "--all", f"--target={init}"))
		stack.callback(host.stop)
		host.cgroup, host.init = cgroup / "payload", init
		host.run("until [ -S /run/systemd/private ]; do sleep 0.1; done")
		host.run("systemctl is-system-running --wait || { systemctl --failed; false; }")
		yield host


def machine_kill(host):
	"""Ends all processes of the machine at once, as a power cut would."""
	os.kill(host.init, signal.SIGKILL)
	host.shell.wait()


class Lan(contextlib.ExitStack):
	"""Its machines start as copies of the tree. The clients and the DNS server are in the namespace 'outside'."""

	def __init__(self, tree, prefix="10.25.0"):
		super().__init__()
		self.tree, self.network, self.token = tree, network.Network(prefix), ""
		self.outside = self.network.host_add()
		with self.outside.entered():
			self.names = dns.Names({"client.example": [("A", self.outside.address)]}, self.outside.address, 53, tcp=True)

	def block_run(self, machine, text):
		"""Runs a block of a guide, with the newest token in place of TOKEN."""
		printed = machine.run(text.replace("TOKEN", self.token))
		if text.rstrip().endswith("cluster token"):
			self.token = printed.split()[-1]


class Machine:
	"""NAME.example.org. With is_fresh, it knows its name only as Debian's installer has configured it."""

	def __init__(self, lan, name, is_fresh=False):
		self.namespace = lan.network.host_add()
		self.address, self.name = self.namespace.address, f"{name}.example.org"
		self.hostname = name if is_fresh else self.name
		lan.names.zone[self.name] = [("A", self.address)]
		self.root = lan.enter_context(disk_create(lan.tree))
		own = "127.0.1.1" if is_fresh else self.address
		self.file("/etc/hosts").write_text(f"127.0.0.1 localhost\n{own} {self.name} {name}\n")
		self.file("/etc/resolv.conf").write_text(f"nameserver {lan.outside.address}\n")
		self.power = lan.enter_context(contextlib.ExitStack())
		self.boot()
		lan.push(lambda error, *_: error and self.journal_print())

	def boot(self):
		self.power.close()
		with self.namespace.entered():
			self.host = self.power.enter_context(machine_boot(self.root, self.hostname))
		self.run("export DEBIAN_FRONTEND=noninteractive")

	def journal_print(self):
		os.spawnlp(os.P_WAIT, "journalctl", "journalctl", "--no-pager", "-n", "60", f"--root={self.root}")

	def file(self, path):
		return self.root / path.lstrip("/")

	def run(self, commands):
		self.host.run(commands)
		return "\n".join(self.host.printed).strip()

	def ask(self, command):
		self.run(f"porcupinectl --json {command} >/var/tmp/answer || true")
		return json.loads(self.file("/var/tmp/answer").read_text() or "{}")
