# SPDX-License-Identifier: GPL-2.0-or-later
"""The soak's quantities with the growth that each may show, their plots, and the verdict on the samples.

A sample is {"minute": M, "pids": {PROCESS: PID}, "values": {CHART: {SERIES: VALUE}}}.
"""
import collections
import itertools
import typing

import plot
from soak_growth import MINUTES_MIN, Rule, Trend, growth_find

KILLED = ("node3", "node4")  # the other nodes live through the run
FRONTS_KILLED = ("node2", *KILLED)  # the core of node2 shows what a front's death leaves behind
GAP_MINUTES = 10


class Chart(typing.NamedTuple):
	label: str
	rule: Rule
	per_process: bool = False
	killed: tuple = KILLED  # of those processes, the ones that get no verdict


CHARTS = {
	"node-heap": Chart("Allocated heap of the nodes (MiB)", Rule(8), True),  # a catch-up enlarges reused buffers
	"node-memory": Chart("Anonymous memory of the nodes (MiB)", Rule(8), True),
	"front-memory": Chart("Anonymous memory of the nodes' fronts (MiB)", Rule(4), True, FRONTS_KILLED),
	"front-descriptors": Chart("Descriptors of the nodes' fronts", Rule(4, 0.03), True, FRONTS_KILLED),
	"daemon-memory": Chart("Anonymous memory of the daemons (KiB)", Rule(256, 0.05), True),
	"kernel-memory": Chart("Kernel memory of the router (KiB)", Rule(512)),
	"descriptors": Chart("Descriptors other than segments", Rule(4, 0.03), True),
	"segments": Chart("Open segments", Rule(16, cause="a node keeps up to 512 idle segments open", ceiling=512), True),
	"threads": Chart("Threads", Rule(3), True),
	"stores": Chart("Mail stores (MiB)", Rule(24)),  # a dozen preallocated segments
	"journals": Chart("Journals (MiB)", Rule(16, cause="entries stay up to cluster.journal_size", ceiling=256)),
	"traces": Chart("Trace files (MiB)", Rule(0.1, cause="events stay up to trace.size", ceiling=512, per_minute=0.5)),
	"logs": Chart("Logs (MiB)", Rule(0.1, cause="each session is logged, and the lab rotates no log", per_minute=0.5)),
	"state": Chart("Files of the broker and policyd (KiB)",
		       Rule(16, cause="each Java run, load and refusal adds audit records", per_minute=16)),
	"mail-sessions": Chart("Mail sessions", Rule(3), True),
	"translator-sessions": Chart("Sessions of the translator", Rule(20, 0.1)),
	"backlog": Chart("Mail in transit", Rule(10)),
	"latency": Chart("Median latency (ms)", Rule(50, 1)),
	"latency-max": Chart("Greatest latency (ms)", Rule(1000, 1)),
	"commands": Chart("Duration of commands and visits (s)", Rule(2, 1)),
}


def series_collect(samples, name):
	series = collections.defaultdict(list)
	for sample in samples:
		for key, value in sample["values"].get(name, {}).items():
			series[key].append((sample["minute"], value, CHARTS[name].per_process and sample["pids"][key]))
	return dict(sorted(series.items()))


def plots_write(samples, directory):
	images = []
	for name, chart in CHARTS.items():
		series = {key: [point[:2] for point in points] for key, points in series_collect(samples, name).items()}
		if series:
			plot.draw(directory / f"{name}.svg", "Minutes", chart.label, series)
			images.append(f'<img src="{name}.svg" alt="{chart.label}">')
	(directory / "index.html").write_text("\n".join(["<!doctype html><title>Soak</title>", *images, ""]))


def gaps_find(times, minutes):
	return [f"from minute {begin:.0f} to {end:.0f}"
		for begin, end in itertools.pairwise(sorted([0, *times, minutes])) if end - begin > GAP_MINUTES]


def service_check(served, minutes):
	"""An idle site loses nothing, so every kind of client must succeed. served: {kind: minutes of its successes}"""
	return [f"UNSERVED no {kind} client succeeded {gap}"
		for kind, times in served.items() for gap in gaps_find(times, minutes)]


def verdict_build(samples, findings):
	"""Returns the lines of the verdict, and whether the run has passed. 'findings' are the other checks' failures."""
	lines, findings, short = [], list(findings), []
	for name, chart in CHARTS.items():
		series, rows = series_collect(samples, name), []
		if not series:
			findings.append(f"UNSAMPLED {name}")
		for key, points in series.items():
			gaps = gaps_find((point[0] for point in points), samples[-1]["minute"])
			findings += [f"UNSAMPLED {name} of {key} {gap}" for gap in gaps]
			if chart.per_process and key in chart.killed:
				continue
			trend, levels = growth_find(points, chart.rule)
			if trend is Trend.SHORT:
				short.append(f"{name} of {key}")
				continue
			cause = f": {chart.rule.cause}" if trend is Trend.EXPLAINED else ""
			rows.append(f"  {key:12}{''.join(f'{level:10.1f}' for level in levels)}  {trend.value}{cause}")
			if trend is Trend.GROWING:
				findings.append(f"GROWING {name} of {key}, from {levels[0]:.1f} to {levels[-1]:.1f}: see {name}.svg")
		if rows:
			lines += [chart.label, *rows]
	if short:
		lines.append(f"growth is unknown for {', '.join(short) if lines else 'every quantity'}: "
			     f"it needs samples from {MINUTES_MIN} minutes without a restart")
	if findings:
		return [*lines, *findings, "FAIL"], False
	growth = "the run was too short to rule out growth" if short else "nothing grew without cause"
	return [*lines, f"PASS: nothing was lost; {growth}"], True
