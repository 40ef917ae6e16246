# SPDX-License-Identifier: GPL-2.0-or-later
"""Boots an installed Debian as a container with its own systemd, in the caller's network and mount namespaces."""
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile

from osnc import guide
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
	"""Yields a root shell, which also names the machine's cgroup."""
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
