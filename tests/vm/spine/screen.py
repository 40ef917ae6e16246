#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""QEMU's screen, from inside a VM that tests/vm/spine/display has started.

screen.py PICTURE WIDTH X Y [NAME.png]
succeeds if the screen is black but for the raw BGRA file PICTURE at X,Y. It then saves it as $OSNC_SHARE/NAME.png.
"""
import os
import sys

PORTS = "/sys/class/virtio-ports"


class Screen:
	def __init__(self):
		for port in os.listdir(PORTS):
			if os.path.exists(f"{PORTS}/{port}/name") and read(f"{PORTS}/{port}/name") == b"qmp\n":
				self.monitor = open(f"/dev/{port}", "r+b", buffering=0)
		self.ask('"qmp_capabilities"')  # an error if an earlier process has sent it

	def ask(self, command):
		self.monitor.write(f'{{"execute": {command}}}\n'.encode())
		answer = b""
		while not (answer.endswith(b"\n") and (b'"return"' in answer or b'"error"' in answer)):
			answer += self.monitor.read(4096)
		return answer

	def save(self, name):
		path = f"{os.environ['OSNC_SHARE']}/{name}"
		answer = self.ask(f'"screendump", "arguments": {{"filename": "{path}", "format": "{name[-3:]}"}}')
		assert b'"return"' in answer, answer
		return path

	def shows(self, picture, width, x, y):
		path = self.save(f"{os.urandom(8).hex()}.ppm")  # a new name, since the VM caches files
		_, size, _, pixels = read(path).split(b"\n", 3)
		os.unlink(path)
		columns, rows = map(int, size.split())
		rgb = bytearray(len(picture) // 4 * 3)
		for channel in range(3):
			rgb[channel::3] = picture[2 - channel::4]
		wanted = bytearray(len(pixels))
		visible = 3 * min(width, columns - x)
		for row in range(min(len(rgb) // (3 * width), rows - y)):
			start = 3 * ((y + row) * columns + x)
			wanted[start:start + visible] = rgb[3 * width * row:3 * width * row + visible]
		return pixels == wanted


def read(path):
	with open(path, "rb") as file:
		return file.read()


if __name__ == "__main__":
	screen = Screen()
	if not screen.shows(read(sys.argv[1]), *map(int, sys.argv[2:5])):
		sys.exit(1)
	for name in sys.argv[5:]:
		screen.save(name)
