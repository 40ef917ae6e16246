# SPDX-License-Identifier: GPL-2.0-or-later
"""A node's disk that can stall, fill up and lose power: a tmpfs beneath the I/O shim, liar.c. Needs a mount namespace.

disk.py identifies a directory by its path. A replica renames directories when it installs a snapshot, so this model
follows inodes: after a cut, each inode has either its synced names or its current ones.
"""
import collections
import contextlib
import os
import shutil

from osnc.fault import disk, trial
from osnc.fault.machine import SlowDisk
from osnc.network import libc_call, unmount

SHIM = os.path.join(trial.BUILD, "fault/liar.so")
INDEX = "index"  # never synced, and not tracked by the shim
CAPACITY = 2 << 30
MS_REMOUNT = 32


class Disk(SlowDisk):
	def __init__(self, node):
		self.top, self.shadow = node.store, os.path.join(node.directory, "shadow")
		self.ballast = os.path.join(self.top, "ballast")
		self.mount(0, f"size={CAPACITY},mode=700")
		node.environment.update(LD_PRELOAD=SHIM, LIAR_DIR=self.top, LIAR_SHADOW=self.shadow, LIAR_SKIP=INDEX,
					LIAR_BY_INODE="1")
		super().__init__(node)
		self.shadow_reset()

	def mount(self, flags, options):
		libc_call("mount", b"tmpfs", self.top.encode(), b"tmpfs", flags, options.encode())

	def unmount(self):
		"""Leaves a copy of the files in place."""
		shutil.copytree(self.top, self.top + ".copy")
		unmount(self.top)
		os.rename(self.top + ".copy", self.top)
		shutil.rmtree(self.shadow)

	def resize(self, size):
		"""Returns False if the files need more."""
		try:
			self.mount(MS_REMOUNT, f"size={size}")
		except OSError:
			return False
		return True

	def fill(self):
		"""Leaves no free block."""
		while not self.resize(shutil.disk_usage(self.top).used + (1 << 20)):
			pass
		with open(self.ballast, "wb", buffering=0) as file, contextlib.suppress(OSError):
			while True:
				file.write(bytes(1 << 16))

	def free(self):
		self.resize(CAPACITY)
		os.unlink(self.ballast)

	def order(self, **orders):
		disk.order(self.shadow, **orders)

	def walk(self, path):
		"""Yields (directory's inode, name, inode, path), children first. The name of a directory ends with a slash."""
		parent = os.stat(path).st_ino
		for entry in list(os.scandir(path)):
			if entry.is_dir() and entry.name != INDEX:
				yield from self.walk(entry.path)
			yield parent, entry.name + "/" * entry.is_dir(), entry.inode(), entry.path

	def shadow_reset(self, intact=()):
		"""Declares all files durable and starts a new boot. The intact inodes equal their shadows already."""
		os.makedirs(self.shadow, exist_ok=True)
		for leaf in sorted(set(os.listdir(self.shadow)) - {f"ino.{inode}" for inode in intact}):
			os.unlink(os.path.join(self.shadow, leaf))
		with open(os.path.join(self.shadow, "orders"), "wb") as file:
			file.write(bytes(4096))
		disk.new_boot(self.shadow)
		self.heal()
		trees = collections.defaultdict(list)
		for parent, name, inode, path in self.walk(self.top):
			trees[parent].append(f"{inode} {name}\n")
			if not name.endswith("/") and inode not in intact:
				shutil.copyfile(path, os.path.join(self.shadow, f"ino.{inode}"))
		for parent, rows in trees.items():
			with open(os.path.join(self.shadow, f"tree.{parent}"), "wb", buffering=0) as file:
				file.write("".join(rows).encode())

	def names_synced(self, current):
		"""Returns {(directory's inode, name): inode} as of each directory's last sync."""
		synced, moved = {}, []
		for leaf in os.listdir(self.shadow):
			kind, _, number = leaf.partition(".")
			if kind == "moved":
				moved.append(int(number))
			elif kind == "tree":
				with open(os.path.join(self.shadow, leaf), encoding="utf-8") as file:
					rows = [line.rstrip("\n").split(" ", 1) for line in file]
				synced.update({(int(number), name): int(inode) for inode, name in rows})
		# A rename is atomic: if only one of its two directories was synced, all of it is durable.
		for inode in moved:
			if list(synced.values()).count(inode) != 1:
				synced = {name: other for name, other in synced.items() if other != inode}
				synced.update({name: inode for name, other in current.items() if other == inode})
		return synced

	def cut(self, rng):
		"""Turns the files of a dead node into what a power cut may leave. Returns counts of what was at risk."""
		count, entries = collections.Counter(), list(self.walk(self.top))
		current = {(parent, name): inode for parent, name, inode, _ in entries}
		names = disk.names_after(self.names_synced(current), current, rng, count)
		aside, intact = os.path.join(self.top, ".aside"), set()
		os.mkdir(aside)
		for _, name, inode, path in entries:
			kept = os.path.join(aside, str(inode))
			if name == INDEX + "/":
				os.rename(path, kept)
				disk.damage(kept, rng, count)
			elif name.endswith("/"):
				os.rmdir(path)
			elif os.path.exists(kept):
				os.unlink(path)
			else:
				os.rename(path, kept)
				at_risk = collections.Counter()
				disk.settle(kept, os.path.join(self.shadow, f"ino.{inode}"), rng, at_risk)
				count += at_risk
				if not at_risk:
					intact.add(inode)
		self.directory_build(self.top, os.stat(self.top).st_ino, names, aside)
		shutil.rmtree(aside)
		self.shadow_reset(intact)
		return count

	def directory_build(self, path, directory, names, aside):
		for name, inode in [(name, inode) for (parent, name), inode in names.items() if parent == directory]:
			target = os.path.join(path, name.rstrip("/"))
			kept, synced = os.path.join(aside, str(inode)), os.path.join(self.shadow, f"ino.{inode}")
			if os.path.isdir(kept):
				os.rename(kept, target)
			elif name.endswith("/"):
				os.mkdir(target, 0o700)
				self.directory_build(target, inode, names, aside)
			elif os.path.exists(kept):
				os.link(kept, target)
			else:
				shutil.copy(synced if os.path.exists(synced) else os.devnull, target)
				os.chmod(target, 0o600)
