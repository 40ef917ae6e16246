# SPDX-License-Identifier: GPL-2.0-or-later
"""Line plots as SVG, with both axes from zero."""
import math
from xml.sax.saxutils import escape

WIDTH, HEIGHT = 640, 320
LEFT, RIGHT, TOP, BOTTOM = 80, 20, 40, 50
STYLES = ('stroke="#0b62a4"', 'stroke="#b4530a" stroke-dasharray="6 4"', 'stroke="#2a8a4a"',
	  'stroke="#a23b96" stroke-dasharray="6 4"', 'stroke="#222"', 'stroke="#d22" stroke-dasharray="2 2"',
	  'stroke="#c9a100"', 'stroke="#19a7b8" stroke-dasharray="2 2"')


def ticks_choose(largest):
	"""Returns round values from 0 up to at least 'largest'."""
	power = 10 ** math.floor(math.log10(max(largest, 5) / 5))
	step = next(factor * power for factor in (1, 2, 5, 10) if largest <= 7 * factor * power)
	return [step * i for i in range(max(math.ceil(largest / step), 1) + 1)]


def text(x, y, words, anchor="middle", more=""):
	return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}"{more}>{escape(words)}</text>'


def line(points, style):
	return f'<polyline points="{" ".join(f"{x:.1f},{y:.1f}" for x, y in points)}" fill="none" {style}/>'


def draw(path, x_label, y_label, series, marks=None):
	"""'series' maps up to eight names to their points, and 'marks' maps names to the x of vertical lines."""
	every = [point for points in series.values() for point in points]
	x_ticks, y_ticks = (ticks_choose(max(point[axis] for point in every)) for axis in (0, 1))
	bottom = HEIGHT - BOTTOM

	def place(x, y):
		return LEFT + x / x_ticks[-1] * (WIDTH - LEFT - RIGHT), bottom - y / y_ticks[-1] * (bottom - TOP)

	parts = ["<!-- SPDX-License-Identifier: GPL-2.0-or-later -->",
		 f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" '
		 'font-family="sans-serif" font-size="12">',
		 '<rect width="100%" height="100%" fill="white"/>', text((LEFT + WIDTH - RIGHT) / 2, HEIGHT - 12, x_label),
		 text(-(TOP + bottom) / 2, 18, y_label, more=' transform="rotate(-90)"')]
	for y in y_ticks:
		parts += [line([place(0, y), place(x_ticks[-1], y)], 'stroke="#ddd"'),
			  text(LEFT - 6, place(0, y)[1] + 4, f"{y:,}", "end")]
	parts += [text(place(x, 0)[0], bottom + 18, f"{x:,}") for x in x_ticks]
	for i, (name, x) in enumerate((marks or {}).items()):
		parts += [line([place(x, 0), place(x, y_ticks[-1])], 'stroke="#777" stroke-dasharray="2 3"'),
			  text(place(x, 0)[0] + 8, bottom - 98 + 18 * i, name, "start")]
	for i, (name, points) in enumerate(series.items()):
		style, left, top = STYLES[i] + ' stroke-width="2"', LEFT + 200 * i, 18
		if len(series) > 2:
			style, left, top = STYLES[i] + ' stroke-width="1.3"', LEFT + 135 * (i % 4), 10 + 16 * (i // 4)
		parts += [line([place(*point) for point in points], style), line([(left, top), (left + 30, top)], style),
			  text(left + 36, top + 4, name, "start")]
		if not i and len(series) <= 2 and len(points) < 20:
			parts += ['<circle cx="{:.1f}" cy="{:.1f}" r="3"/>'.format(*place(*point)) for point in points]
	with open(path, "w", encoding="utf-8") as file:
		file.write("\n".join([*parts, "</svg>\n"]))
