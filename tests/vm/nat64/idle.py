#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Idle TCP connections of a stateful translator (RFC 6146 3.5.2.2), by a clock that leaps: the sessions that end and those that are kept."""
import os
import select
import socket
import struct
import subprocess
import time

from osnc.vm.netns import opened

CLIENT6, GONE6, SERVER4, SERVER6 = "2001:db8:1::2", "2001:db8:1:ffff::2", "198.51.100.2", "2001:db8:64::c633:6402"
ESTABLISHED, CLOSING, SWEEP = 7440, 240, 10


def ctl(*words):
	return subprocess.run(["ip", "netns", "exec", "nat", os.environ["NAT64CTL"], *words], check=True, capture_output=True, text=True).stdout


def states():
	return sorted(word for line in ctl("session", "list", "lab").splitlines() for word in line.split()[4:5])


def probes():
	return next(int(line.split()[2]) for line in (ctl("stats", "lab") + "lab probes_sent 0").splitlines() if line.split()[1] == "probes_sent")


def wait(seconds):
	"""Session timeouts are under test, so the time must pass without traffic."""
	began = time.monotonic()
	time.sleep(seconds)
	print(f"{time.monotonic() - began:.0f} s later: {states()}, {probes()} probes", flush=True)


def connected(address):
	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=(SERVER4, 0))
	listener.listen()
	near = opened("client", socket.AF_INET6, socket.SOCK_STREAM, bind=(address, 0))
	near.connect((SERVER6, listener.getsockname()[1]))
	far, _ = listener.accept()
	return near, far


def works(near, far):
	for source, sink in ((near, far), (far, near)):
		source.sendall(b"still there")
		assert sink.recv(100) == b"still there"


def heard(capture):
	"""What came of a probe, both ways: [(from the translator, flags, sequence, acknowledged)]."""
	found = []
	while select.select([capture], [], [], 0)[0]:
		frame = capture.recv(2048)
		if frame[:1] and frame[0] >> 4 == 6 and frame[6] == socket.IPPROTO_TCP:
			sequence, acknowledged = struct.unpack_from("!II", frame, 44)
			found.append((frame[8:24] == socket.inet_pton(socket.AF_INET6, SERVER6), frame[53], sequence, acknowledged))
	return found


def one(address):
	"""A connection from this client, and both ends of it."""
	pair = connected(address)
	works(*pair)
	return pair


alive, forgotten, gone = one(CLIENT6), one(CLIENT6), one(GONE6)
assert states() == ["established"] * 3, states()
capture = opened("client", socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(3))
forgotten[0].setsockopt(socket.SOL_TCP, 19, 1)  # TCP_REPAIR: closes without a word
forgotten[0].close()
subprocess.run(["ip", "-n", "nat", "route", "replace", "blackhole", GONE6], check=True)

# a living host answers, and its session lives on; one that has forgotten the connection resets it; of one that is gone nothing comes
wait(ESTABLISHED + SWEEP)
assert probes() == 2, "a probe that has no route is none"
assert states() == ["established", "trans", "trans"], states()
seen = heard(capture)
assert seen.count((True, 0x10, 0, 0)) == 2, f"no probes: {seen}"
assert any(not ours and flags == 0x10 and acknowledged for ours, flags, _, acknowledged in seen), f"no answer: {seen}"
assert any(not ours and flags & 0x04 for ours, flags, _, _ in seen), f"no RST: {seen}"
wait(CLOSING + 2 * SWEEP)
assert states() == ["established"], states()
works(*alive)
