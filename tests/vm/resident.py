# SPDX-License-Identifier: GPL-2.0-or-later
"""The files that an emulated machine copies into its memory as it boots.

virtiofs caches contents, but sends the host a request for each open, each close and each symbolic link in a path. That
is five requests for one shared library, and under emulation they are much of the cost of starting a program.
"""
import os
import re
import shutil
import subprocess

PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
PROGRAMS = (
	"awk", "bash", "cat", "cut", "grep", "ip", "nft", "nsenter", "ping", "sed", "setpriv", "sleep", "sysctl", "tr")
# Those of nat64ctl, spinectl and policyctl.
LIBRARIES = (
	"libcares.so.2", "libevent-2.1.so.7", "libevent_openssl-2.1.so.7", "libjansson.so.4", "libnl-genl-3.so.200",
	"libsystemd.so.0")


def path_resolve(path: str) -> set[str]:
	"""Returns the file and every symbolic link that leads to it."""
	current = "/"
	names = path.split("/")
	for index, name in enumerate(names):
		parent, current = current, os.path.normpath(os.path.join(current, name))
		if os.path.islink(current):
			return {current} | path_resolve(os.path.join(parent, os.readlink(current), *names[index + 1:]))
	return {current}


def files_list() -> list[str]:
	"""Leaves out the programs and libraries that are not installed."""
	wanted = [shutil.which(name, path=PATH) or "" for name in PROGRAMS]
	wanted += [f"/lib/x86_64-linux-gnu/{name}" for name in LIBRARIES]
	files = [path for path in wanted if os.path.exists(path)]
	listed = subprocess.run(["ldd", *files], capture_output=True, text=True, env={"PATH": PATH}, check=False).stdout
	files += re.findall(r"(/\S+) \(0x", listed)
	return sorted({"/etc/ld.so.cache"}.union(*map(path_resolve, files)))
