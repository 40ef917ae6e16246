#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs in the VM: links one good keyring, and one with each defect, into root's user keyring."""
import ctypes

ADD_KEY, KEYCTL = 248, 250  # on x86-64
CHOWN, LINK, RESTRICT = 4, 8, 29
PROCESS_KEYRING, USER_KEYRING = -2, -4
LIBC = ctypes.CDLL(None, use_errno=True)


def call(*arguments):
	result = LIBC.syscall(*arguments)
	assert result >= 0, (arguments, ctypes.get_errno())
	return result


for name in ("good", "open", "empty", "nested", "foreign"):
	keyring = call(ADD_KEY, b"keyring", name.encode(), None, 0, PROCESS_KEYRING)
	if name != "empty":
		call(ADD_KEY, b"user", b"key", b"x", 1, keyring)
	if name == "nested":
		call(ADD_KEY, b"keyring", b"inner", None, 0, keyring)
	if name != "open":
		call(KEYCTL, RESTRICT, keyring, None, None)
	if name == "foreign":
		call(KEYCTL, CHOWN, keyring, 1000, -1)
	call(KEYCTL, LINK, keyring, USER_KEYRING)
