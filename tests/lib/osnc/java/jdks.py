# SPDX-License-Identifier: GPL-2.0-or-later
"""The installed JDKs, and secured copies that tests share."""
import fcntl
import glob
import hashlib
import os
import re
import shutil
import subprocess

from osnc import TOP

BUILD = os.path.realpath(os.path.join(TOP, "build"))
DVMCTL = f"{BUILD}/default/bin/dvmctl"
DEFAULT = os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("javac") or "/usr/bin/javac")))
RELEASES = (17, 21, 25)


def release(home):
	with open(f"{home}/release", encoding="utf-8") as file:
		return int(re.search(r'^JAVA_VERSION="(\d+)', file.read(), re.M)[1])


def installed():
	"""One stock JDK of each supported release, oldest first."""
	directory = os.environ.get("OSNC_JVMS", "/usr/lib/jvm")
	homes = [os.path.realpath(path[:-len("/bin/javac")]) for path in sorted(glob.glob(f"{directory}/*/bin/javac"))]
	by_release = {release(home): home for home in (*homes, DEFAULT) if os.path.exists(f"{home}/release")}
	return [by_release[number] for number in RELEASES if number in by_release]


def stock():
	"""The JDKs to test: all in a long run, otherwise that of javac."""
	return installed() if os.environ.get("OSNC_LONG") == "1" else [DEFAULT]


def secured(home):
	"""The path of a secured copy, which callers only read. It stays in build/jdk until dvmctl or the JDK changes."""
	home = os.path.realpath(home)
	directory = f"{BUILD}/jdk/{home[1:].replace('/', '-')}"
	image = os.stat(f"{home}/lib/modules")
	with open(DVMCTL, "rb") as file:
		key = hashlib.sha256(file.read() + f"{image.st_size} {image.st_mtime_ns}".encode()).hexdigest()[:16]
	os.makedirs(f"{BUILD}/jdk", exist_ok=True)
	with open(f"{directory}.lock", "wb") as lock:
		fcntl.flock(lock, fcntl.LOCK_EX)
		if not os.path.isdir(f"{directory}/{key}"):
			shutil.rmtree(directory, ignore_errors=True)
			os.mkdir(directory)
			subprocess.run([DVMCTL, "jdk", "secure", home, f"{directory}/{key}"], check=True)
	return f"{directory}/{key}"


if __name__ == "__main__":
	print(*stock(), sep="\n")
