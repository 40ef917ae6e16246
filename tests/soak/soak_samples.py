# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes the samples that soak_report.py describes."""
import collections
import contextlib
import json
import os
import pathlib
import re
import statistics
import time

from osnc import Failure
from soak_load import UNAVAILABLE
from soak_site import HOST_DAEMONS, INSTANCE, ROUTER_DAEMONS

INTERVAL = 15  # seconds
MIB = 1 << 20
KERNEL_FIELDS = ("SUnreclaim", "VmallocUsed", "Percpu", "KernelStack", "PageTables")
TIMED = ("smtp", "pop3", "imap", "submission", "api", "calendar", "nat64")
COMMANDS = ("console", "java", "extension", "policy")
# Mostly builtins, since a process is slow to start in the VM. An empty line ends each part.
ROUTER_SAMPLE = f"""
echo "$(</proc/meminfo)"
echo "Audit: $(du -kc /var/log/osnc /var/lib/osnc | tail -n 1)"
nat64ctl stats --prometheus {INSTANCE} | grep '_sessions{{'
for name in {" ".join(ROUTER_DAEMONS)}; do
	read -r pid </run/$name.pid
	set -- /proc/$pid/fd/*
	printf '\\nDescriptors: %s\\n%s\\n' $# "$(</proc/$pid/status)"
done
"""


def fields_parse(text):
	return {name: int(value) for name, value in re.findall(r"(?m)^(\w+):\s+(\d+)", text)}


def metric_sum(text, name):
	values = re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", text)
	if not values:
		raise LookupError(f"metric {name} not found")
	return sum(map(float, values))


def disk_usage(top):
	"""Returns the allocated bytes. Shards share files after a split."""
	blocks = {}
	for directory, _, names in os.walk(top):
		for name in names:
			with contextlib.suppress(FileNotFoundError):
				status = os.lstat(os.path.join(directory, name))
				blocks[status.st_ino] = status.st_blocks
	return 512 * sum(blocks.values())


class Sample:
	def __init__(self):
		self.pids, self.values = {}, collections.defaultdict(dict)

	def process_add(self, name, status):
		if "RssAnon" not in status:  # it has just exited
			return
		self.pids[name] = status["Pid"]
		self.values["threads"][name] = status["Threads"]
		self.values["descriptors"][name] = status["Descriptors"]
		memory = status["RssAnon"] + status["VmSwap"]
		if name.startswith("node"):
			self.values["node-memory"][name] = memory / 1024
			self.values["segments"][name] = status["Segments"]
		else:
			self.values["daemon-memory"][name] = memory

	def process_read(self, name, pid):
		targets = []
		for entry in pathlib.Path(f"/proc/{pid}/fd").iterdir():
			with contextlib.suppress(FileNotFoundError):
				targets.append(os.readlink(entry))
		segments = sum(target.endswith(".seg") for target in targets)
		status = fields_parse(pathlib.Path(f"/proc/{pid}/status").read_text())
		self.process_add(name, {**status, "Descriptors": len(targets) - segments, "Segments": segments})

	def fronts_read(self, name, core):
		tasks = pathlib.Path(f"/proc/{core}/task").iterdir()
		fronts = [pid for task in tasks for pid in (task / "children").read_text().split()]
		statuses = [fields_parse(pathlib.Path(f"/proc/{pid}/status").read_text()) for pid in fronts]
		self.values["front-descriptors"][name] = sum(len(os.listdir(f"/proc/{pid}/fd")) for pid in fronts)
		self.values["front-memory"][name] = sum(status["RssAnon"] + status["VmSwap"] for status in statuses) / 1024

	def node_read(self, node):
		journal = disk_usage(f"{node.store}/cluster/journal")
		self.values["journals"][node.name] = journal / MIB
		self.values["stores"][node.name] = (disk_usage(node.store) - journal) / MIB
		self.values["traces"][node.name] = disk_usage(f"{node.directory}/state/trace") / MIB
		status, text = node.get("/metrics", limit=2)
		if status == 200 and node.name in self.pids:
			self.values["node-heap"][node.name] = metric_sum(text, "porcupined_heap_bytes") / MIB
			self.values["mail-sessions"][node.name] = metric_sum(text, "porcupined_sessions")
			self.values["backlog"][node.name] = (metric_sum(text, "porcupined_queue_recipients") +
							     metric_sum(text, "porcupined_handovers_waiting"))

	def router_read(self, site):
		machine, *daemons = site.router(ROUTER_SAMPLE).split("\n\n")
		fields = fields_parse(machine)
		self.values["kernel-memory"] = {name: fields[name] for name in KERNEL_FIELDS}
		self.values["state"]["policyd"] = fields["Audit"]
		self.values["translator-sessions"]["router"] = metric_sum(machine, "osnc_nat64_sessions")
		for name, text in zip(ROUTER_DAEMONS, daemons):
			self.process_add(name, fields_parse(text))

	def latencies_add(self, kind, seconds):
		if seconds and kind in TIMED:
			self.values["latency"][kind] = 1000 * statistics.median(seconds)
			self.values["latency-max"][kind] = 1000 * max(seconds)
		elif seconds and kind in COMMANDS:
			self.values["commands"][kind] = statistics.median(seconds)


class Sampler:
	def __init__(self, site, load, path):
		self.site, self.load, self.path = site, load, path
		self.samples, self.counted = [], collections.Counter()

	def sample_take(self):
		"""A process that a fault has struck leaves a gap in its series."""
		site, sample = self.site, Sample()
		for name in HOST_DAEMONS:
			with contextlib.suppress(OSError):
				sample.process_read(name, site.pid(name))
		for node in site.nodes:
			with contextlib.suppress(OSError, LookupError):
				sample.fronts_read(node.name, sample.pids[node.name])
			with contextlib.suppress(*UNAVAILABLE, LookupError):
				sample.node_read(node)
		with contextlib.suppress(Failure, LookupError):
			sample.router_read(site)
		sample.values["logs"] = {name: os.path.getsize(site.log(name)) / MIB for name in (*HOST_DAEMONS, "router")}
		state = site.path("services/state")
		sample.values["state"]["broker"] = (disk_usage(state) - disk_usage(state / "central/jdk")) / 1024
		for kind, successes in self.load.served.items():
			fresh = successes[self.counted[kind]:]
			self.counted[kind] += len(fresh)
			sample.latencies_add(kind, [seconds for _, seconds in fresh])
		self.samples.append({"minute": self.load.minute(time.monotonic()), **vars(sample)})
		with open(self.path, "a", encoding="ascii") as file:
			print(json.dumps(self.samples[-1]), file=file)

	def run(self):
		self.sample_take()
		while not self.load.stopping.wait(INTERVAL):
			self.sample_take()
		self.sample_take()
