# SPDX-License-Identifier: GPL-2.0-or-later
"""patch.py OBJECT DEVICE [late]: attaches "outer" of patched.bpf.o with ip(8) while "patch" replaces its function.

late: attaches "outer" first. Prints the result of the replacement while it is attached, and after it is detached.
"""
import ctypes
import errno
import subprocess
import sys

PIN = b"/run/bpf/outer"
libbpf = ctypes.CDLL("libbpf.so.1", use_errno=True)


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


def outer_attach():
	return subprocess.call(["ip", "link", "set", sys.argv[2], "xdpdrv", "pinned", PIN.decode()])


def patch_try():
	libbpf.bpf_program__attach_freplace.restype = ctypes.c_void_p
	link = libbpf.bpf_program__attach_freplace(patch, libbpf.bpf_program__fd(outer), b"decide")
	if not link:
		return errno.errorcode[ctypes.get_errno()]
	libbpf.bpf_link__destroy(ctypes.c_void_p(link))
	return "attached"


first, outer = program_open(b"outer")
assert not libbpf.bpf_object__load(first) and not libbpf.bpf_program__pin(outer, PIN)
second, patch = program_open(b"patch")
assert not libbpf.bpf_program__set_attach_target(patch, libbpf.bpf_program__fd(outer), b"decide")
assert not libbpf.bpf_object__load(second)
if sys.argv[3:] == ["late"]:
	status = outer_attach()
	print(patch_try(), end=" ")
	subprocess.check_call(["ip", "link", "set", sys.argv[2], "xdpdrv", "off"])
	print(patch_try())
else:
	call("bpf_program__attach_freplace", patch, 0, None)
	status = outer_attach()
libbpf.bpf_program__unpin(outer, PIN)
sys.exit(status)
