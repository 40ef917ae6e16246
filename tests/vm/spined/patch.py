# SPDX-License-Identifier: GPL-2.0-or-later
"""patch.py OBJECT DEVICE: attaches "outer" of patched.bpf.o with ip(8) while "patch" replaces its function."""
import ctypes
import subprocess
import sys

PIN = b"/run/bpf/outer"
libbpf = ctypes.CDLL("libbpf.so.1")


def call(name, *arguments):
	function = getattr(libbpf, name)
	function.restype = ctypes.c_void_p
	result = function(*arguments)
	assert result, name
	return ctypes.c_void_p(result)


def program_open(name):
	made = call("bpf_object__open_file", sys.argv[1].encode(), None)
	for other in b"outer", b"patch":
		libbpf.bpf_program__set_autoload(call("bpf_object__find_program_by_name", made, other), other == name)
	return made, call("bpf_object__find_program_by_name", made, name)


first, outer = program_open(b"outer")
assert not libbpf.bpf_object__load(first) and not libbpf.bpf_program__pin(outer, PIN)
second, patch = program_open(b"patch")
assert not libbpf.bpf_program__set_attach_target(patch, libbpf.bpf_program__fd(outer), b"decide")
assert not libbpf.bpf_object__load(second)
call("bpf_program__attach_freplace", patch, 0, None)
status = subprocess.call(["ip", "link", "set", sys.argv[2], "xdpdrv", "pinned", PIN.decode()])
libbpf.bpf_program__unpin(outer, PIN)
sys.exit(status)
