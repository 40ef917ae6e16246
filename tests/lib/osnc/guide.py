# SPDX-License-Identifier: GPL-2.0-or-later
"""A host made of namespaces that runs porcupined with its shipped settings, on which a test follows a guide.

One root shell runs the guide's `sh` blocks. Each line of an `output` block must be printed by the block before it,
which is repeated until then; "..." stands for any text.
"""
import contextlib
import os
import re
import subprocess
import sys
import tempfile

from osnc import Failure, network
from osnc.wait import wait_for

END = "-- end of block"
EXIT_SECONDS = 5
NAMESPACES = ("unshare", "--mount", "--net", "--uts", "--pid", "--kill-child", "--mount-proc")
STAGE = """
make -s build/default/etc/porcupined.conf
install -D -t "$1/stage/usr/bin" build/default/bin/porcupined build/default/bin/porcupinectl
install -D -t "$1/stage/usr/bin" build/default/bin/porcupined-front
install -D -m 644 -t "$1/stage/etc/porcupine" build/default/etc/porcupined.conf
"""
LAYERS = r"""
ip link set lo up
mkdir "$SCRATCH/layers"
mount -t tmpfs tmpfs "$SCRATCH/layers"
for top in etc usr var; do
	layer=$SCRATCH/layers/$top
	mkdir "$layer" "$layer.work"
	mount -t overlay overlay -o "lowerdir=/$top,upperdir=$layer,workdir=$layer.work" /$top
	[ ! -d "$SCRATCH/stage/$top" ] || cp -r --remove-destination "$SCRATCH/stage/$top/." /$top
done
mount -t tmpfs tmpfs /run
rm -f /etc/hosts /etc/resolv.conf
echo '127.0.0.1 localhost mail.example.org' >/etc/hosts
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
"""
INSTALL = LAYERS + r"""
id porcupine >/dev/null 2>&1 || useradd --system porcupine
mkdir -p /var/lib/porcupine /run/porcupine "$HOME"
mount -t tmpfs tmpfs /var/lib/porcupine
chown porcupine: /var/lib/porcupine /run/porcupine
cd

# A section that needs another service defines service_NAME.
systemctl() { "service_${*: -1}" "$1"; }
service_porcupined() {
	case $1 in
	reload) porcupinectl reload; return ;;
	restart) kill $node; wait $node ;;
	esac
	porcupined >&2 &
	node=$!
	until porcupinectl log-level >/dev/null 2>&1; do kill -0 $node; sleep 0.1; done
}
# mail_await USER MAILBOX TEXT: prints the newest message of the mailbox, once it contains TEXT
mail_await() {
	until curl -sk -u "$1@example.org:secret" "imaps://localhost/$2;MAILINDEX=*" >/run/message &&
		grep -qF -- "$3" /run/message; do sleep 0.1; done
	cat /run/message
}
systemctl start porcupined
"""


class Host:
	"""A root shell, by default the first process of its namespaces, so that everything on the host ends with it."""

	def __init__(self, directory, prefix=NAMESPACES):
		self.shell = subprocess.Popen(
			[*prefix, "bash", "-eo", "pipefail"],
			stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd="/",
			env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/run/home", "SCRATCH": directory, "TOP": os.getcwd()})
		self.printed = []

	def run(self, commands):
		print(f"{{ :\n{commands}\n}} </dev/null; printf '\\n%s\\n' '{END}'", file=self.shell.stdin, flush=True)
		self.printed = []
		for line in self.shell.stdout:
			if line.strip() == END:
				return
			self.printed.append(line.strip())
			print(line, end="", flush=True)
		raise Failure(f"failed:\n{commands}")

	def stop(self):
		"""Lets an idle shell exit: nobody waits for a killed one, so the test's cost would lack its CPU time."""
		try:
			self.shell.communicate(timeout=EXIT_SECONDS)
		except subprocess.TimeoutExpired:
			self.shell.kill()
			self.shell.communicate()

	def neighbour_add(self, own, address):
		"""Returns a namespace at the end of the host's default route. Both addresses are in one /24."""
		neighbour = network.Namespace(address)
		neighbour.ip(f"link add host type veth peer name eth0 netns {self.shell.pid}",
			     f"address add {address}/24 dev host", "link set host up")
		self.run(f"ip address add {own}/24 dev eth0; ip link set eth0 up; ip route add default via {address}")
		return neighbour

	def has_printed(self, output):
		patterns = (".*".join(map(re.escape, line.strip().split("..."))) for line in output.splitlines())
		return all(any(re.fullmatch(pattern, line) for line in self.printed) for pattern in patterns)

	def blocks_follow(self, section):
		block = ""
		for kind, text in re.findall(r"^```(sh|output)\n(.*?)^```$", section, re.M | re.S):
			if kind == "sh":
				self.run(block := text)
			else:
				wait_for(f"the output\n{text}", lambda: self.has_printed(text) or self.run(block))


def sections_read(path):
	"""Returns the sections by heading; that of the introduction is None."""
	with open(path, encoding="utf-8") as page:
		introduction, *sections = page.read().split("\n## ")
	return {None: introduction, **{section.partition("\n")[0]: section for section in sections}}


@contextlib.contextmanager
def host_start(hostname="mail.example.org", stage=STAGE, install=INSTALL):
	"""Skips the test without root. Another system than mail passes its own two scripts."""
	if not network.namespaces_available():
		print("needs root for namespaces")
		sys.exit(77)
	with tempfile.TemporaryDirectory() as temporary:
		subprocess.run(["bash", "-ec", stage, "bash", temporary], check=True)
		host = Host(temporary)
		try:
			host.run(f"hostname {hostname}{install}")
			yield host
		finally:
			host.stop()
