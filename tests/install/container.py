# SPDX-License-Identifier: GPL-2.0-or-later
"""Boots an installed Debian as a container with its own systemd, in the caller's network and mount namespaces."""
import contextlib
import os
import pathlib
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
		--timezone=off --capability=CAP_NET_ADMIN --hostname=mail.example.org --directory="$0"' "$1"
"""


def init_find(cgroup):
	for path in cgroup.glob("*/init.scope/cgroup.procs"):
		return min(map(int, path.read_text().split()), default=None)


def cgroup_remove(cgroup):
	for directory, _, _ in os.walk(cgroup, topdown=False):
		os.rmdir(directory)


@contextlib.contextmanager
def machine_boot(tree):
	"""Yields a root shell on a new machine, with its directory as root and its cgroup. The tree stays unchanged."""
	with contextlib.ExitStack() as stack:
		scratch = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=os.path.dirname(tree))))
		root = scratch / "root"
		for name in "root", "upper", "work", "cgroup":
			(scratch / name).mkdir(0o755)
		layers = f"lowerdir={tree},upperdir={scratch}/upper,workdir={scratch}/work"
		for arguments in ["overlay", "-o", layers, "overlay", root], ["cgroup2", "cgroup2", scratch / "cgroup"]:
			subprocess.run(["mount", "-t", *arguments], check=True)
			stack.callback(subprocess.run, ["umount", arguments[-1]], check=True)
		own = pathlib.Path("/proc/self/cgroup").read_text().split("0::/")[1].strip()
		cgroup = scratch / "cgroup" / own / f"osnc-{os.getpid()}"
		cgroup.mkdir()
		stack.callback(cgroup_remove, cgroup)
		nspawn = subprocess.Popen(["sh", "-ec", BOOT, cgroup, root])
		stack.callback(nspawn.wait)
		stack.callback(nspawn.terminate)
		init = wait_for("the container's systemd", lambda: nspawn.poll() is not None or init_find(cgroup))
		assert nspawn.poll() is None, "the container does not boot"
		host = guide.Host("/run", prefix=("nsenter", "--all", f"--target={init}"))
		stack.callback(host.stop)
		host.root, host.cgroup = root, cgroup / "payload"
		host.run("until [ -S /run/systemd/private ]; do sleep 0.1; done")
		host.run("systemctl is-system-running --wait || { systemctl --failed; false; }")
		yield host
