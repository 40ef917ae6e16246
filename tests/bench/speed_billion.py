# SPDX-License-Identifier: GPL-2.0-or-later
"""The stage of tests/bench/speed that scales a sharded cluster's cost per message to a billion messages a day."""
import os
import re
import statistics
import time

import mailserver
import signedmail
from mailrun import Server
from speed_pairs import MESSAGES_PER_LOGIN, SETTLE_SECONDS, ordinary_run
from speed_site import site_open

DAILY = 1e9
RATE = DAILY / 86400
SMALL_PER_ORDINARY = 10  # gives the runs of both loads a similar length
METRICS = {"links": "porcupined_cluster_sent_bytes_total", "stored": "porcupined_store_written_bytes_total"}
# The unit of each resource, and the factor that turns its seconds or bytes per message into that unit.
SCALES = {"cpu": ("cores", RATE), "links": ("Gbit/s", RATE * 8 / 1e9), "network": ("Gbit/s", RATE * 8 / 1e9),
	  "written": ("GB/s", RATE / 1e9), "stored": ("TB/day", DAILY / 1e12)}


def usage_sample(site):
	"""The network namespace has no other traffic, but the disk's counter is that of the whole machine."""
	nodes = site.cluster.nodes
	time.sleep(SETTLE_SECONDS)
	os.sync()
	with open("/proc/net/dev", encoding="ascii") as file:
		network = int(re.search(r"\blo: *(\d+)", file.read())[1])
	return {"cpu": site.group.cpu(), "network": network, "written": mailserver.written(site.cluster.directory)[0],
		**{key: sum(node.metric(name) for node in nodes) for key, name in METRICS.items()}}


def load_rows(site, name, runs, messages, load_run):
	load_run()  # fills the caches of passwords and DNS
	samples = [usage_sample(site)]
	for _ in range(runs):
		load_run()
		samples.append(usage_sample(site))
	for key, (unit, scale) in SCALES.items():
		needs = [scale * (after[key] - before[key]) / messages for before, after in zip(samples, samples[1:])]
		for suffix, pick in ("", statistics.median), ("_lowest", min), ("_highest", max):
			yield f"billion_{name}_{key}{suffix}", pick(needs), unit


def measure(work, plan, zone, nodes):
	records, messages = signedmail.corpus_load(work, plan.messages)
	readers, small = max(1, len(messages) // MESSAGES_PER_LOGIN), SMALL_PER_ORDINARY * len(messages)
	zone.update(records)
	with site_open(work, max(readers, plan.accounts), nodes) as site:
		smtp, pop3 = (",".join(getattr(server, name) for server in site.servers) for name in ("smtp", "pop3"))
		target = Server(work, smtp, pop3, None, plan.accounts, mailserver.DOMAIN, mailserver.PASSWORD)
		return [*load_rows(site, "small", plan.pairs, small,
				   lambda: target.run("--count", small, "--per-connection", 10, settle=False)),
			*load_rows(site, "ordinary", plan.pairs, len(messages), lambda: ordinary_run(site, messages, readers))]
