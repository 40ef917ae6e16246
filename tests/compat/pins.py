# SPDX-License-Identifier: GPL-2.0-or-later
"""policyd's pinned maps, through libbpf. As a program it prints the first revocation in hexadecimal."""
import ctypes
import os
import struct

PINS = "/sys/fs/bpf/osnc"
REVOCATIONS = f"{PINS}/map_revocations"
FIRST_KEY = bytes(4)
libbpf = ctypes.CDLL("libbpf.so.1")


def checked(result):
	if result < 0:
		raise OSError(-result, os.strerror(-result))
	return result


def map_open(path):
	return checked(libbpf.bpf_obj_get(path.encode()))


def map_shape(path):
	"""The fields of struct bpf_map_info that libbpf compares before it reuses a pinned map."""
	info = ctypes.create_string_buffer(24)
	checked(libbpf.bpf_obj_get_info_by_fd(map_open(path), info, ctypes.byref(ctypes.c_uint32(len(info)))))
	return dict(zip(("type", "key_size", "value_size", "max_entries", "flags"), struct.unpack("I4x4I", info.raw)))


def revocation_read():
	value = ctypes.create_string_buffer(map_shape(REVOCATIONS)["value_size"])
	checked(libbpf.bpf_map_lookup_elem(map_open(REVOCATIONS), FIRST_KEY, value))
	return value.raw


def revocation_write(value):
	checked(libbpf.bpf_map_update_elem(map_open(REVOCATIONS), FIRST_KEY, value, ctypes.c_uint64(0)))


if __name__ == "__main__":
	print(revocation_read().hex())
