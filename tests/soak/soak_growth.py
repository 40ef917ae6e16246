# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides whether a sampled quantity grows. It reads no clock and no file."""
import enum
import itertools
import math
import typing

MINUTES_MIN = 30  # of one life; its first third is warm-up
WINDOWS = 3
WINDOW_SAMPLES_MIN = 8
JUMP = 4  # times the tolerance: a rise that counts whatever its shape


class Trend(enum.Enum):
	SHORT = "too short"
	STEADY = "steady"
	EXPLAINED = "grows with cause"
	GROWING = "GROWING"


class Rule(typing.NamedTuple):
	"""A rise within the larger of 'noise' and 'share' of the level is steady. A cause holds only within its bounds."""
	noise: float
	share: float = 0
	cause: str = ""
	ceiling: float = math.inf
	per_minute: float = math.inf


class Growth(typing.NamedTuple):
	trend: Trend
	levels: tuple = ()


def life_longest(points):
	lives = [list(life) for _, life in itertools.groupby(points, key=lambda point: point[2])]
	return max(lives, key=lambda life: life[-1][0] - life[0][0], default=[])


def growth_find(points, rule):
	"""points: (minute, value, life) in order of time. A restart hides a leak, so it begins another life."""
	life = life_longest(points)
	if not life or life[-1][0] - life[0][0] < MINUTES_MIN:
		return Growth(Trend.SHORT)
	begin = life[0][0] + (life[-1][0] - life[0][0]) / 3
	width = (life[-1][0] - begin) / WINDOWS
	windows = [sorted(value for minute, value, _ in life if number <= (minute - begin) / width <= number + 1)
		   for number in range(WINDOWS)]
	if min(map(len, windows)) < WINDOW_SAMPLES_MIN:
		return Growth(Trend.SHORT)
	# A leak raises the lower quartile; a burst, or the wait for a compaction, does not.
	levels = tuple(window[len(window) // 4] for window in windows)
	tolerance = max(rule.noise, rule.share * levels[0])
	rise = levels[-1] - levels[0]
	sustained = all(after - before > rise / 5 for before, after in itertools.pairwise(levels))
	if rise <= (tolerance if sustained else JUMP * tolerance):
		return Growth(Trend.STEADY, levels)
	bounded = levels[-1] <= rule.ceiling and rise <= rule.per_minute * width * (WINDOWS - 1)
	return Growth(Trend.EXPLAINED if rule.cause and bounded else Trend.GROWING, levels)
