# SPDX-License-Identifier: GPL-2.0-or-later
"""Sends frames to vr and reports where each arrives. The other end, vl, is in the namespace "left"."""
import ctypes
import mmap
import os
import select
import socket
import struct
import time

from osnc.vm.netns import inside

AF_XDP, SOL_XDP, XDP_COPY = 44, 283, 2
MMAP_OFFSETS, RX_RING, UMEM_REG, FILL_RING, COMPLETION_RING = 1, 2, 4, 5, 6
SLOTS, CHUNK = 16, 2048
STATION = bytes.fromhex("0200000099")  # and the frame's number; not the host, whose stack so ignores the frames


def frame(number, protocol, port, size, tags=0):
	address = STATION + bytes([number])
	hosts = socket.inet_aton("192.0.2.1") + socket.inet_aton("198.51.100.9")
	ip = struct.pack("!BBHHHBBH", 0x45, 0, 40 + size, 0, 0, 64, protocol, 0) + hosts
	transport = struct.pack("!HHHH4xB7x", 999, port, 20 + size, 0, 0x50)
	return address * 2 + b"\x81\x00\x00\x05" * tags + b"\x08\x00" + ip + transport + bytes(size)


# DNS, TCP, DNS behind two VLAN tags, and a long datagram. The last frame only marks the end.
FRAMES = [
	frame(0, 17, 53, 10), frame(1, 6, 80, 10), frame(2, 17, 53, 10, tags=2), frame(3, 17, 4000, 1000),
	frame(4, 253, 0, 10),
]


class XdpSocket:
	def __init__(self, device):
		self.socket = socket.socket(AF_XDP, socket.SOCK_RAW)
		self.memory = mmap.mmap(-1, SLOTS * CHUNK)
		address = ctypes.addressof(ctypes.c_char.from_buffer(self.memory))
		self.socket.setsockopt(SOL_XDP, UMEM_REG, struct.pack("QQII", address, SLOTS * CHUNK, CHUNK, 0))
		for ring in FILL_RING, COMPLETION_RING, RX_RING:
			self.socket.setsockopt(SOL_XDP, ring, SLOTS)
		offsets = struct.unpack("16Q", self.socket.getsockopt(SOL_XDP, MMAP_OFFSETS, 128))
		self.producer, self.consumer, self.slots, _ = offsets[:4]
		self.ring = mmap.mmap(self.fileno(), self.slots + 16 * SLOTS)
		producer, _, slots, _ = offsets[8:12]
		with mmap.mmap(self.fileno(), slots + 8 * SLOTS, offset=1 << 32) as fill:
			struct.pack_into(f"{SLOTS}Q", fill, slots, *range(0, SLOTS * CHUNK, CHUNK))
			struct.pack_into("I", fill, producer, SLOTS)
		name = struct.pack("HHIII", AF_XDP, XDP_COPY, socket.if_nametoindex(device), 0, 0)
		if ctypes.CDLL(None, use_errno=True).bind(self.fileno(), name, len(name)):
			raise OSError(ctypes.get_errno(), f"cannot bind to {device}")

	def fileno(self):
		return self.socket.fileno()

	def recvfrom(self, size):
		taken, = struct.unpack_from("I", self.ring, self.consumer)
		start, length = struct.unpack_from("QI", self.ring, self.slots + 16 * taken)
		struct.pack_into("I", self.ring, self.consumer, taken + 1)
		return self.memory[start:start + length], (None, None, socket.PACKET_HOST)

	def close(self):
		self.ring.close()
		self.socket.close()


class Ring(ctypes.Structure):
	_fields_ = [("cached", ctypes.c_uint32 * 4), ("producer", ctypes.POINTER(ctypes.c_uint32)),
		    ("consumer", ctypes.POINTER(ctypes.c_uint32)), ("slots", ctypes.POINTER(ctypes.c_uint64)),
		    ("flags", ctypes.c_void_p)]


class LibxdpSocket:
	"""A socket with libxdp's defaults. No ring is used far enough to wrap."""
	FRAME = 4096

	def __init__(self, device):
		self.libxdp = ctypes.CDLL("libxdp.so.1")
		self.memory = mmap.mmap(-1, (SLOTS + 1) * self.FRAME)
		self.umem, self.handle = ctypes.c_void_p(), ctypes.c_void_p()
		self.fill, self.done, self.rx, self.tx = Ring(), Ring(), Ring(), Ring()
		area = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(self.memory)))
		assert not self.libxdp.xsk_umem__create(ctypes.byref(self.umem), area, ctypes.c_uint64(len(self.memory)),
							ctypes.byref(self.fill), ctypes.byref(self.done), None)
		error = self.libxdp.xsk_socket__create(ctypes.byref(self.handle), device.encode(), 0, self.umem,
						       ctypes.byref(self.rx), ctypes.byref(self.tx), None)
		if error:
			self.libxdp.xsk_umem__delete(self.umem)
			raise OSError(-error, os.strerror(-error))
		for slot in range(SLOTS):
			self.fill.slots[slot] = slot * self.FRAME
		self.fill.producer[0] = SLOTS

	def fileno(self):
		return self.libxdp.xsk_socket__fd(self.handle)

	def recvfrom(self, size):
		taken = self.rx.consumer[0]
		start, length = self.rx.slots[2 * taken], self.rx.slots[2 * taken + 1] & 0xffffffff
		self.rx.consumer[0] = taken + 1
		return self.memory[start:start + length], (None, None, socket.PACKET_HOST)

	def send(self, data):
		start = SLOTS * self.FRAME
		self.memory[start:start + len(data)] = data
		self.tx.slots[0], self.tx.slots[1] = start, len(data)
		self.tx.producer[0] = 1
		assert ctypes.CDLL(None).send(self.fileno(), None, ctypes.c_size_t(0), socket.MSG_DONTWAIT) == 0

	def close(self):
		self.libxdp.xsk_socket__delete(self.handle)
		self.libxdp.xsk_umem__delete(self.umem)


def tap(device):
	made = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
	made.bind((device, 3))
	return made


class Wire:
	def __init__(self, has_socket):
		with inside("left"):
			self.sender = tap("vl")
		self.places = {tap("vr"): "H", self.sender: "B", tap("out-end"): "O"}
		if has_socket:
			self.xdp_socket = XdpSocket("vr")
			self.places[self.xdp_socket] = "X"

	def exchange(self, count):
		"""Returns (number, place, bytes) of what arrives, once that is the end mark and `count` other frames."""
		for one in FRAMES:
			self.sender.send(one)
		arrived, deadline = [], time.monotonic() + 30
		while len(arrived) <= count or not any(number == len(FRAMES) - 1 for number, _, _ in arrived):
			ready = select.select(list(self.places), [], [], max(0, deadline - time.monotonic()))[0]
			if not ready:
				break
			for place in ready:
				data, (_, _, kind, *_) = place.recvfrom(2048)
				if kind != socket.PACKET_OUTGOING and data[6:11] == STATION:
					arrived.append((data[11], self.places[place], data))
		return sorted(arrived)
