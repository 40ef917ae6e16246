# SPDX-License-Identifier: GPL-2.0-or-later
"""The Python code that tests and benchmarks of several directories share. tests/lib must be on PYTHONPATH.

This module imports nothing but os: an import is slow in an emulated machine.
"""
import os

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
BIN = os.path.join(TOP, "build", os.environ.get("OSNC_VARIANT", "default"), "bin")
LONG = os.environ.get("OSNC_LONG") == "1"


class Failure(Exception):
	"""The product did not do what the test requires."""


def require(condition, message):
	if not condition:
		raise Failure(message)
