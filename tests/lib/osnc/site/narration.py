# SPDX-License-Identifier: GPL-2.0-or-later
"""What tools/lab site prints."""
from osnc import require


def step(text):
	print(f"\n== {text}", flush=True)


def quote(text):
	for line in text.splitlines():
		print(f"  | {line}".rstrip(), flush=True)


def verify(claim, holds, evidence=""):
	require(holds, f"not true: {claim}\n{evidence}".strip())
	print(f"ok: {claim}", flush=True)
