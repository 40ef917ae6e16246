#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Counts the kernel's acquisitions per spin lock while all CPUs translate for one LAN. usage: locks.py NAT64CTL

A packet that is written to a tun device is translated and sent within the write, on the writer's CPU. Kprobes on the
lock functions feed a histogram by lock and CPU. A lock is shared if more than one CPU took it.
"""
import collections
import fcntl
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys
import time

TRACING, EVENTS = pathlib.Path("/sys/kernel/tracing"), pathlib.Path("/run/events")
FUNCTIONS = ("_raw_spin_lock", "_raw_spin_lock_bh", "_raw_spin_lock_irq", "_raw_spin_lock_irqsave",
	     "_raw_read_lock", "_raw_read_lock_bh", "_raw_write_lock_bh")
TUNSETIFF, IFF_TUN_NO_PI = 0x400454ca, 0x1001
FIN, SYN, ACK = 0x01, 0x02, 0x10
CPUS, WARM, FLOWS = os.cpu_count(), 400, 4000
NAT64CTL = sys.argv[1]


def peer(flow):
	return bytes([198, 18, flow >> 8, flow & 255])


def segment(source_port, target_port, flags):
	"""The translator only adjusts checksums, so they need not be right."""
	return struct.pack("!HHIIBBHHH", source_port, target_port, 1, 1, 5 << 4, flags, 1000, 1, 0)


def packet6(flow, protocol, payload):
	source = socket.inet_pton(socket.AF_INET6, f"2001:db8:5::{1 + flow % 50}")
	target = socket.inet_pton(socket.AF_INET6, "2001:db8:64::")[:12] + peer(flow)
	return struct.pack("!IHBB", 6 << 28, len(payload), protocol, 64) + source + target + payload


def outbound(flow, flags):
	return packet6(flow, socket.IPPROTO_TCP, segment(10000 + flow, 443, flags))


def inbound(flow, mapping, flags):
	header = struct.pack("!BxHxxHBBxx", 0x45, 40, 0x4000, 64, socket.IPPROTO_TCP)
	header += peer(flow) + socket.inet_aton(mapping[0])
	checksum = struct.pack("!H", -sum(struct.unpack("!10H", header)) % 0xffff)
	return header[:10] + checksum + header[12:] + segment(443, mapping[1], flags)


def fragments(flow):
	first = struct.pack("!BxHI", socket.IPPROTO_UDP, 1, flow) + struct.pack("!HHHH8x", 10000 + flow % 50, 53, 24, 1)
	last = struct.pack("!BxHI8x", socket.IPPROTO_UDP, 16, flow)
	return [packet6(flow % 50, socket.IPPROTO_FRAGMENT, payload) for payload in (first, last)]


def send(packets, turn):
	"""The CPUs take turns of this many packets."""
	for number, start in enumerate(range(0, len(packets), turn)):
		os.sched_setaffinity(0, {number % CPUS})
		for packet in packets[start:start + turn]:
			os.write(tun, packet)


def trace(path, text):
	descriptor = os.open(TRACING / path, os.O_WRONLY | os.O_APPEND)
	os.write(descriptor, text.encode())
	os.close(descriptor)


def translated():
	said = subprocess.check_output([NAT64CTL, "stats", "lab", "--prometheus"], text=True)
	return int(re.search(r"^osnc_nat64_translated_total\S* (\d+)", said, re.M)[1])


def read_histogram():
	"""Returns each lock's acquisitions by CPU, and one of its callers."""
	text, counts, callers = (TRACING / "events/kprobes/lock/hist").read_text(), collections.defaultdict(dict), {}
	assert re.search(r"Dropped: 0\b", text), text[-200:]
	for lock, cpu, caller, count in re.findall(r"lock: *(\w+), \w*cpu: *(\d+), caller: \S+ (\S+).*hitcount: *(\d+)", text):
		counts[lock][cpu] = counts[lock].get(cpu, 0) + int(count)
		callers[lock] = caller
	assert counts, text[:1000]
	return counts, callers


def census(title, packets, bound):
	"""No shared lock may be taken for more than this fraction of the packets."""
	trigger = f"hist:keys=lock.hex,common_cpu,caller.sym:size=32768 if common_pid == {os.getpid()}"
	before = translated()
	if counting:
		trace("events/kprobes/lock/trigger", trigger)
	send(packets, 250)
	if counting:
		trace("events/kprobes/lock/trigger", trigger.replace(" if", ":pause if"))
	assert translated() - before == len(packets), title
	if not counting:
		return
	counts, callers = read_histogram()
	trace("events/kprobes/lock/trigger", "!" + trigger)
	shared = sorted(((sum(cpus.values()), callers[lock]) for lock, cpus in counts.items() if len(cpus) > 1), reverse=True)
	print(f"{title}: {len(packets)} packets on {CPUS} CPUs; busiest shared locks: {shared[:4]}", flush=True)
	assert not shared or shared[0][0] <= bound * len(packets), title


def await_mappings(count):
	"""The listener must have got the BIB entries in the order of their packets, although those were on different CPUs."""
	while len(found := re.findall(r"bib-begun .* tcp \S+#(\d+) (\S+)#(\d+) .*\n", text := EVENTS.read_text())) < count:
		assert "lost" not in text and "overrun" not in text
		time.sleep(0.2)
	assert [int(port) for port, _, _ in found] == list(range(10000, 10000 + count))
	return [(address, int(port)) for _, address, port in found]


tun = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"in0", IFF_TUN_NO_PI))
counting = "hist trigger" in (TRACING / "README").read_text()  # the debug kernel has no histograms
for function in FUNCTIONS if counting else ():
	trace("kprobe_events", f"p:lock {function} lock=$arg1:u64 caller=$stack0:u64\n")
with EVENTS.open("w") as events:
	monitor = subprocess.Popen([NAT64CTL, "monitor"], stdout=events)
while not EVENTS.read_text():
	subprocess.run([NAT64CTL, "instance", "set", "lab", "tos=0"], check=True)

# A public pool always has an unsolicited SYN waiting.
send([inbound(9999, ("192.0.2.16", 23), SYN)] + [outbound(flow, SYN) for flow in range(WARM)], 1)
flows = range(WARM, WARM + FLOWS)
census("new sessions", [outbound(flow, SYN) for flow in flows], 1 / 8)
mappings = await_mappings(WARM + FLOWS)
census("SYN-ACKs", [inbound(flow, mappings[flow], SYN | ACK) for flow in flows], 1 / 32)
census("established, from IPv6", [outbound(flow, ACK) for flow in flows], 1 / 32)
census("established, from IPv4", [inbound(flow, mappings[flow], ACK) for flow in flows], 1 / 32)
census("FINs", [outbound(flow, FIN | ACK) for flow in flows], 1 / 32)
census("fragments", [packet for flow in range(FLOWS // 2) for packet in fragments(flow)], 1 / 16)
monitor.terminate()
monitor.wait()
