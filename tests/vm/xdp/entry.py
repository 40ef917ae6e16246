#!/usr/bin/python3 -BS
# SPDX-License-Identifier: GPL-2.0-or-later
"""Operations on the entry program's link that no stock tool offers. Prints "good" or the name of the error.

entry.py unlock DEVICE
entry.py update PROGRAM, a pin; for the link that spined has pinned
"""
import ctypes
import errno
import glob
import socket
import struct
import sys

RTM_NEWLINK, REQUEST_AND_ACK = 16, 5
IFLA_LINKINFO, IFLA_INFO_KIND, IFLA_INFO_DATA, OSNC_SPINE_LINK_LOCK = 18, 1, 2, 10


def attribute(kind, data):
	return struct.pack("HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def unlock(device):
	data = attribute(IFLA_INFO_DATA, attribute(OSNC_SPINE_LINK_LOCK, bytes(4)))
	body = struct.pack("4xi8x", socket.if_nametoindex(device))
	body += attribute(IFLA_LINKINFO, attribute(IFLA_INFO_KIND, b"spine\0") + data)
	with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW) as kernel:
		kernel.send(struct.pack("IHH8x", 16 + len(body), RTM_NEWLINK, REQUEST_AND_ACK) + body)
		return struct.unpack_from("16xi", kernel.recv(4096))[0]


def update(program):
	bpf = ctypes.CDLL("libbpf.so.1")
	link = bpf.bpf_obj_get(glob.glob(b"/sys/fs/bpf/spine/[0-9]*")[0])
	return bpf.bpf_link_update(link, bpf.bpf_obj_get(program.encode()), None)


result = {"unlock": unlock, "update": update}[sys.argv[1]](sys.argv[2])
print(errno.errorcode[-result] if result else "good")
