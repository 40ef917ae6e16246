# SPDX-License-Identifier: GPL-2.0-or-later
"""Waiting for an event."""
import os
import time

from osnc import Failure

SCALE = float(os.environ.get("OSNC_TIME_SCALE", "1"))
LIMIT = 120  # seconds; only ends a hang


def wait_for(what, condition, limit=LIMIT, interval=0.05):
	"""Returns the first true result of condition(). Raises Failure after limit times OSNC_TIME_SCALE seconds."""
	deadline = time.monotonic() + limit * SCALE
	while not (result := condition()):
		if time.monotonic() > deadline:
			raise Failure(f"waited {limit * SCALE:g} s for {what}")
		time.sleep(interval)
	return result
