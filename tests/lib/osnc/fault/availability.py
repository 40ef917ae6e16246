# SPDX-License-Identifier: GPL-2.0-or-later
"""Judges how long the clients of a cluster waited during each fault. It knows nothing of the nodes.

The events, which osnc.fault.probe records, have their kind in "op", and the times "begin" and "end" of one clock:

  request  protocol account node failures served   a client's attempts until one succeeded ("served") or it gave up;
                                                   "node" is null for a client behind the load balancer; a failure
                                                   is {"node", "text", "permanent"}
  health   node ready                              /health became 200 ("ready"), or ceased to be, at "end"
  fault    kind victims suspects limit             the victims cannot work; the suspects are the ends of a broken link

A request waits from its begin until it is served. On a victim or a suspect the wait also ends when /health is not 200.
"""
import collections
import math

VERDICTS = {
	"WAITED": "a client of a healthy node, or of the load balancer, waited longer than the limit",
	"MISLED": "/health stayed 200 on a node whose client waited longer than the limit",
	"UNSETTLED": "the clients of healthy nodes did not stop failing",
	"REJECTED": "a client got a permanent failure",
}
OPS = ("request", "health", "fault")
SETTLED_REQUESTS = 60  # so many in a row do not all miss the victim's shards by chance


def request_describe(request):
	failures = collections.Counter(f"{failure['node']}: {failure['text']}" for failure in request["failures"])
	return (f"{request['protocol']} for {request['account']} on {request['node'] or 'the load balancer'} at "
		f"{request['begin']:.3f}..{request['end']:.3f}" + ", never served" * (not request["served"])
		+ "".join(f"; {count} times {text}" for text, count in failures.most_common(3)))


class Outage:
	"""The requests that overlap one fault, by client: "healthy", "victim" or "balancer"."""

	def __init__(self, fault, events):
		self.fault = fault
		self.health = sorted((event for event in events if event["op"] == "health"), key=lambda event: event["end"])
		self.requests = {"healthy": [], "victim": [], "balancer": []}
		for request in sorted((event for event in events if event["op"] == "request"), key=lambda event: event["begin"]):
			if request["begin"] <= fault["end"] and request["end"] >= fault["begin"]:
				self.requests[self.client(request)].append(request)

	def client(self, request):
		if request["node"] is None:
			return "balancer"
		return "victim" if request["node"] in self.fault["victims"] else "healthy"

	def is_excusable(self, request):
		return request["node"] in (*self.fault["victims"], *self.fault["suspects"])

	def warning_time(self, request):
		"""Returns from when the node's /health has told the client to go elsewhere."""
		changes = [event for event in self.health if event["node"] == request["node"]]
		earlier = [event["ready"] for event in changes if event["end"] <= request["begin"]]
		if earlier and not earlier[-1]:
			return request["begin"]
		return next((event["end"] for event in changes if event["end"] > request["begin"] and not event["ready"]), math.inf)

	def wait(self, request):
		end = min(request["end"], self.warning_time(request)) if self.is_excusable(request) else request["end"]
		return end - request["begin"]

	def slowest(self, client):
		return max(self.requests[client], key=self.wait, default=None)

	def longest(self, client):
		return self.wait(self.slowest(client)) if self.requests[client] else 0

	def failed(self, client):
		"""Returns the requests with a failed attempt."""
		return [request for request in self.requests[client] if request["failures"]]

	def is_settled(self):
		"""Whether a series of requests at healthy nodes was served at the first attempt."""
		series = 0
		for request in self.requests["healthy"]:
			if request["begin"] < self.fault["begin"] or (self.is_excusable(request) and not request["served"]):
				continue
			series = series + 1 if request["served"] and not request["failures"] else 0
			if series == SETTLED_REQUESTS:
				return True
		return False

	def violations(self):
		"""Yields (verdict, text)."""
		for requests in self.requests.values():
			for request in requests:
				text = f"{self.name()}: {request_describe(request)}"
				is_excused = self.is_excusable(request) and self.warning_time(request) <= request["end"]
				if self.wait(request) > self.fault["limit"] or not (request["served"] or is_excused):
					yield "MISLED" if self.is_excusable(request) else "WAITED", text
				if any(failure["permanent"] for failure in request["failures"]):
					yield "REJECTED", text
		if not self.is_settled():
			yield "UNSETTLED", f"{self.name()}: {self}"

	def name(self):
		return " ".join((self.fault["kind"], *self.fault["victims"], *self.fault["suspects"]))

	def __str__(self):
		failed = collections.Counter(f"{request['protocol']} on {request['node']}" for request in self.failed("healthy"))
		which = ", ".join(f"{count} {name}" for name, count in sorted(failed.items()))
		return (f"healthy nodes {self.longest('healthy'):.2f} s, load balancer {self.longest('balancer'):.2f} s; "
			f"{failed.total()} of {len(self.requests['healthy'])} requests repeated" + f" ({which})" * bool(failed))


def outages_find(events):
	return [Outage(event, events) for event in events if event["op"] == "fault"]
