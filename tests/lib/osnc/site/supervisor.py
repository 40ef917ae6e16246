# SPDX-License-Identifier: GPL-2.0-or-later
"""Process 1 of the site: starts and reaps its processes. When it exits, the kernel ends them and their namespaces.

usage: supervisor.py LISTENING-DESCRIPTOR

It exits when its standard input closes, unless it has been asked to detach.
"""
import contextlib
import json
import os
import re
import select
import signal
import socket
import subprocess
import sys


class Supervisor:
	def __init__(self):
		self.outer_proc = os.open("/proc", os.O_PATH)
		subprocess.run(["mount", "-t", "proc", "proc", "/proc"], check=True)
		self.processes = {"supervisor": self.process_describe(os.getpid())}
		self.statuses = {}
		self.detached = False

	def process_describe(self, pid):
		"""A pidfd's entry in the machine's /proc gives the ID that the process has outside the site."""
		descriptor = os.pidfd_open(pid)
		with open(os.open(f"self/fdinfo/{descriptor}", os.O_RDONLY, dir_fd=self.outer_proc), encoding="ascii") as file:
			outer = int(re.search(r"^Pid:\s+(\d+)", file.read(), re.M)[1])
		os.close(descriptor)
		return {"pid": outer, "inner": pid}

	def process_spawn(self, name, command, log):
		if name in self.processes:
			return
		files = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
			 (os.POSIX_SPAWN_OPEN, 1, log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644), (os.POSIX_SPAWN_DUP2, 1, 2)]
		pid = os.posix_spawnp(command[0], command, os.environ, file_actions=files, setsid=True, setsigdef=[signal.SIGPIPE])
		self.processes[name] = self.process_describe(pid)

	def children_reap(self):
		with contextlib.suppress(ChildProcessError):
			while (child := os.waitpid(-1, os.WNOHANG))[0]:
				for name in [name for name, process in self.processes.items() if process["inner"] == child[0]]:
					del self.processes[name]
					self.statuses[name] = os.waitstatus_to_exitcode(child[1])
					with contextlib.suppress(ProcessLookupError):
						os.killpg(child[0], signal.SIGKILL)

	def request_answer(self, verb, **members):
		try:
			if verb == "spawn":
				self.process_spawn(**members)
			elif verb == "signal" and members["name"] in self.processes:
				os.kill(self.processes[members["name"]]["inner"], members["number"])
			elif verb == "detach":
				self.detached = True
		except OSError as error:
			return {"error": f"{verb} {members['name']}: {error}"}
		return {"processes": self.processes, "statuses": self.statuses, "detached": self.detached}

	def serve(self, listener):
		woken, wake = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
		signal.set_wakeup_fd(wake)
		signal.signal(signal.SIGCHLD, lambda *_: None)
		signal.signal(signal.SIGTERM, lambda *_: sys.exit())
		while True:
			ready = select.select([listener, woken] + ([] if self.detached else [sys.stdin]), [], [])[0]
			if sys.stdin in ready:
				return
			if woken in ready:
				os.read(woken, 4096)
			self.children_reap()
			if listener in ready:
				# A client may be interrupted at any point.
				with contextlib.suppress(OSError, ValueError), listener.accept()[0] as client:
					client.settimeout(10)
					client.send(json.dumps(self.request_answer(**json.loads(client.recv(65536)))).encode())


if __name__ == "__main__":
	os.set_inheritable(int(sys.argv[1]), False)
	Supervisor().serve(socket.socket(fileno=int(sys.argv[1])))
