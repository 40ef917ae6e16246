# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's nginx in the foreground, with a configuration of the test's own."""
import contextlib
import os
import socket
import subprocess

from osnc.wait import wait_for


@contextlib.contextmanager
def nginx_run(directory, port, http="", stream=""):
	"""'port' is one of those that the blocks listen on."""
	def is_listening():
		assert process.poll() is None, "nginx has exited"
		with socket.socket() as probe:
			return not probe.connect_ex(("127.0.0.1", port))

	temporary = " ".join(f"{name}_temp_path {directory};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
	path = os.path.join(directory, "nginx.conf")
	with open(path, "w", encoding="ascii") as file:
		file.write(f"load_module /usr/lib/nginx/modules/ngx_stream_module.so; daemon off; master_process off;\n"
			   f"pid {directory}/nginx.pid; events {{}}\n"
			   f"http {{ access_log off; {temporary}\n{http} }}\nstream {{ {stream} }}\n")
	with subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-c", path]) as process:
		try:
			wait_for("nginx", is_listening)
			yield
		finally:
			process.kill()
