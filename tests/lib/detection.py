# SPDX-License-Identifier: GPL-2.0-or-later
"""Whether a test that has failed on a mutation has detected that mutation."""
import enum
from collections.abc import Callable


class Verdict(enum.Enum):
	DETECTED = "fails with the mutation, and only with it"
	BROKEN = "fails without the mutation too"
	CHANCE = "has failed by chance"


def failure_judge(fails_without: Callable[[], bool], fails_with: Callable[[], bool]) -> Verdict:
	"""Each function runs the test once. A flaky test passes without the mutation too, so that is not enough."""
	if fails_without():
		return Verdict.BROKEN
	return Verdict.DETECTED if fails_with() else Verdict.CHANCE
