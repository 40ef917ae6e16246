#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes the routes to two subscribers under one flow each. usage: nexthop.py IPV4 IPV4"""
import os
import select
import socket
import subprocess
import sys

from osnc.vm.netns import opened

# The kernel keeps a nexthop's route per CPU.
os.sched_setaffinity(0, {0})
first, second = sys.argv[1:]
sinks = {opened(name, socket.AF_INET6, socket.SOCK_DGRAM, bind=("", 7000)): name for name in ("client", "twin")}
source = opened("server", socket.AF_INET, socket.SOCK_DGRAM)


def change(*commands):
	subprocess.run(["ip", "-n", "nat", "-6", "-b", "-"], input="\n".join(commands) + "\n", text=True, check=True)


def receiver(address, sender=source):
	sender.sendto(b"data", (address, 7000))
	sink, = select.select(list(sinks), [], [], 60)[0]
	sink.recv(100)
	return sinks[sink]


def expect(address, name):
	"""The second packet uses what the first has cached."""
	got = [receiver(address), receiver(address)]
	assert got == [name, name], (address, name, got)


change("route add 2001:db8:5::/48 nhid 2", "route add 2001:db8:5:1::/64 nhid 1", "route add 2001:db8:5:2::/64 nhid 1")
expect(first, "client")
expect(second, "client")
# The shared dst names the first subscriber's route, and survives the deletion of the second's.
change("route del 2001:db8:5:2::/64")
expect(second, "twin")
expect(first, "client")
change("nexthop replace id 1 via 2001:db8:2::2 dev m6")
expect(first, "twin")
change("nexthop replace id 1 via 2001:db8:1::2 dev n6")
expect(first, "client")
# An address in pool6 with a route of its own is native, although the shared dst names a shorter route.
change("route add 2001:db8:64::c000:263 nhid 1")
expect(first, "client")
neighbour = opened("twin", socket.AF_INET6, socket.SOCK_DGRAM, bind=("2001:db8:2::2", 0))
assert receiver("2001:db8:64::c000:263", neighbour) == "client"
change("route del 2001:db8:5:1::/64", "route del 2001:db8:5::/48", "route del 2001:db8:64::c000:263")
