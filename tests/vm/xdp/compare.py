#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""The same frames meet the same programs as plain XDP on vr and under SPINE, and must arrive alike, byte for byte.

usage: compare.py kinds OBJECT | filter OBJECT | forward OBJECT | socket | bench"""
import ctypes
import errno
import select
import socket
import struct
import subprocess
import sys
import unittest

from osnc.wait import wait_for
from wire import LibxdpSocket, Wire, XdpSocket

OUT, NATIVE = 77, 4
# Where each frame of wire.py arrives: at the Host, Back at the sender, on the Other link, in the XDP socket, or not.
KINDS = {
	"tail_call": "BHH-", "tail_limit": "-HH-", "tail_nested": "BHHB",
	"tag_loop": "-H--", "global_loop": "-HHB", "frags_loop": "BHH-", "helper_loop": "BHH-", "each_element": "-HH-",
	"to_index": "OHHO", "to_devmap": "OHHB", "to_all": "OHHO", "to_cpu": "HHHH", "to_socket": "XHHX", "to_route": "OHHO",
	"event_output": "-HH-", "in_queue": "BHHB", "on_stack": "BHH-", "in_bloom": "BHH-", "array_of_maps": "BHH-",
	"hash_of_maps": "-HHB", "in_sockmap": "-HH-", "user_ring": "-HH-", "with_timer": "BHH-",
	"with_metadata": "HHHH", "mtu_check": "BHH-", "socket_lookup": "-HHH",
}
libbpf = ctypes.CDLL("libbpf.so.1")
wire = Wire(has_socket=sys.argv[1] == "kinds")


def run(line):
	return subprocess.run(line.split(), check=True, stdout=subprocess.PIPE, text=True).stdout


def pointer(name, *arguments):
	function = getattr(libbpf, name)
	function.restype = ctypes.c_void_p
	result = function(*arguments)
	assert result, name
	return ctypes.c_void_p(result)


def observe(name, wanted):
	arrived = wire.exchange(len(wanted.replace("-", "")))
	got = "".join("".join(place for at, place, _ in arrived if at == number) or "-" for number in range(len(wanted)))
	assert got == wanted, f"{name}: expected {wanted}, got {got}"
	return arrived


def map_open(name):
	"""The newest map of that name"""
	ids, current = [], ctypes.c_uint32(0)
	while not libbpf.bpf_map_get_next_id(current, ctypes.byref(current)):
		ids.append(current.value)
	for one in reversed(ids):
		fd, info = libbpf.bpf_map_get_fd_by_id(one), ctypes.create_string_buffer(40)
		if fd >= 0 and not libbpf.bpf_obj_get_info_by_fd(fd, info, ctypes.byref(ctypes.c_uint32(40))):
			if info.raw[24:].rstrip(b"\0") == name.encode():
				return fd
		ctypes.CDLL(None).close(fd)
	raise AssertionError(f"no map {name}")


def map_set(name, value, key=0):
	fd = map_open(name)
	assert not libbpf.bpf_map_update_elem(fd, struct.pack("I", key), struct.pack("I", value), ctypes.c_uint64(0)), name
	ctypes.CDLL(None).close(fd)


def kind_observe(name):
	"""Does what the program's own loader would, then sends the frames."""
	elements = {"to_devmap": ("ports", OUT), "to_all": ("port_hash", OUT), "to_cpu": ("cpus", 64),
		    "to_socket": ("sockets", wire.xdp_socket.fileno())}
	if name in elements:
		map_set(*elements[name])
	if name != "event_output":
		return observe(name, KINDS[name])
	samples = []
	prototype = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_void_p, ctypes.c_uint32)
	callback = prototype(lambda arg, cpu, data, size: samples.append(ctypes.string_at(data, 46)))
	events = pointer("perf_buffer__new", map_open("events"), ctypes.c_size_t(1), callback, None, None, None)
	arrived = observe(name, KINDS[name])
	libbpf.perf_buffer__consume(events)
	libbpf.perf_buffer__free(events)
	assert len(samples) == 2, samples
	return arrived, samples


def socket_try(kind, device):
	"""The kernel releases a closed socket's queue some time later."""
	try:
		return kind(device)
	except OSError as error:
		if error.errno != errno.EBUSY:
			raise
		return None


def kinds_plain(path):
	loaded, index, results = pointer("bpf_object__open_file", path.encode(), None), socket.if_nametoindex("vr"), {}
	assert not libbpf.bpf_object__load(loaded)
	for name in KINDS:
		program = pointer("bpf_object__find_program_by_name", loaded, name.encode())
		assert not libbpf.bpf_xdp_attach(index, libbpf.bpf_program__fd(program), NATIVE, None), name
		results[name] = kind_observe(name)
	assert not libbpf.bpf_xdp_detach(index, NATIVE, None)
	libbpf.bpf_object__close(loaded)
	return results


def kinds_spine(path):
	results = {}
	run(f"spinectl install spine0 {path} --name kind")
	observe("the default program", KINDS["tail_call"])
	for name in KINDS:
		run(f"spinectl replace spine0 kind {path} --program {name}")
		assert run("spinectl list").endswith(" unbounded\n"), f"{name} keeps the contract, so it proves nothing"
		results[name] = kind_observe(name)
		if name == "to_devmap":
			run(f"spinectl replace spine0 kind {path}")
			observe("a devmap that a replacement keeps", KINDS[name])
		if name == "to_socket":
			upper = XdpSocket("spine0")
			map_set("sockets", upper.fileno())
			wire.exchange(2)
			assert "cannot poll or send while its spine device is down" in run("dmesg")
			upper.close()
			run("ip link set spine0 up")
			upper = wait_for("the queue's release", lambda: socket_try(XdpSocket, "spine0"), 60)
			wire.places[upper] = "X"
			map_set("sockets", upper.fileno())
			assert observe("a socket on the spine device", KINDS[name]) == results[name]
			del wire.places[upper]
			upper.close()
	run("spinectl remove spine0 kind")
	return results


def filter_observe(device, path):
	run(f"xdp-filter load {device} --features udp,tcp")
	run("xdp-filter port 53 --proto udp")
	results = {"xdp-filter": observe("xdp-filter", "-H-H")}
	run(f"xdp-loader load {device} {path}")
	results["xdp-filter and xdp-loader"] = observe("two programs", "-H-O")
	run(f"xdp-filter unload {device}")
	run(f"xdp-loader unload {device} --all")
	results["after unloading"] = observe("no program", "HHHH")
	return results


def socket_observe(device):
	"""As xdpsock does: libxdp loads its default program, and the socket receives and sends."""
	if device == "spine0":
		with unittest.TestCase().assertRaisesRegex(OSError, "Network is down"):
			LibxdpSocket(device)
		run("ip link set spine0 up")
	stock = wait_for("the queue's release", lambda: socket_try(LibxdpSocket, device), 60)
	wire.places[stock] = "X"
	arrived = observe("libxdp's default program", "XXXX")
	stock.send(arrived[0][2])
	assert select.select([wire.sender], [], [], 30)[0], "the socket sends nothing"
	assert wire.sender.recv(2048) == arrived[0][2]
	del wire.places[stock]
	stock.close()
	return {"AF_XDP": arrived}


def forward_observe(device, path):
	"""As xdp-forward does: libxdp attaches one program to each device, which then becomes a port."""
	libxdp = ctypes.CDLL("libxdp.so.1")
	libxdp.xdp_program__open_file.restype = ctypes.c_void_p
	ports = ["vr", "out"] if device == "vr" else [device, "spine-out"]
	if device != "vr":
		run("spinectl device add spine-out out")
	program = ctypes.c_void_p(libxdp.xdp_program__open_file(path.encode(), b"xdp", None))
	for index, wanted in zip(map(socket.if_nametoindex, ports), ("HHHH", "OOHO")):
		assert not libxdp.xdp_program__attach(program, index, 1, 0), index
		map_set("exits", index, key=index)
		arrived = observe("a forwarder", wanted)
	libxdp.xdp_program__close(program)
	for port in ports:
		run(f"xdp-loader unload {port} --all")
	if device != "vr":
		run("spinectl device remove spine-out")
	return {"xdp-forward": arrived}


def bench_observe(device):
	results = {}
	for command, wanted in (["tx", device], "BBBB"), (["redirect", device, "out"], "OOOO"):
		with subprocess.Popen(["xdp-bench", *command], stdout=subprocess.DEVNULL) as bench:
			try:
				wait_for(command, lambda: "xdp" in run(f"ip link show {device}"), 60)
				wait_for(command, lambda: wire.exchange(4)[0][1] == wanted[0], 60)
				results[f"xdp-bench {command[0]}"] = observe(command, wanted)
			finally:
				bench.terminate()
	return results


def main():
	what, *path = sys.argv[1:]
	run("spinectl device remove spine0")
	assert "xdp" not in run("ip link show vr"), "the entry program has outlasted its device"
	on_device = {"filter": filter_observe, "forward": forward_observe, "socket": socket_observe,
		     "bench": bench_observe}.get(what)
	with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as listener:
		listener.bind(("", 4000))
		plain = on_device("vr", *path) if on_device else kinds_plain(*path)
		run("spinectl device add spine0 vr")
		spine = on_device("spine0", *path) if on_device else kinds_spine(*path)
	for name, result in plain.items():
		assert spine[name] == result, f"{name}: {result} as plain XDP, but {spine[name]} under SPINE"
	print(f"alike as plain XDP and under SPINE ({len(plain)}): {', '.join(plain)}")


main()
