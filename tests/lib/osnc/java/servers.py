# SPDX-License-Identifier: GPL-2.0-or-later
"""Servers under JDK 17's SecurityManager, and on a secured JDK as guide/dvm.md starts them."""
import contextlib
import os
import re
import shutil
import subprocess

from osnc import TOP
from osnc.java import jdks
from osnc.java.broker_case import read, write, zip_of
from osnc.java.gate_case import BIN, QUICK
from osnc.java.tomcat import HOME, Tomcat
from osnc.wait import wait_for

JAVA = "/usr/share/java"
SOURCES = f"{TOP}/tests/conform/servers"
APPLICATIONS = ("shop", "blog")
DESCRIPTOR = """<web-app><servlet><servlet-name>p</servlet-name><servlet-class>probe.Probe</servlet-class>
	<async-supported>true</async-supported></servlet>
	<servlet-mapping><servlet-name>p</servlet-name><url-pattern>/probe</url-pattern></servlet-mapping></web-app>"""
# Debian's package adds this to Tomcat's own policy, because Tomcat's JARs are links to that directory.
DEBIAN_GRANT = f'grant codeBase "file:{JAVA}/-" {{ permission java.security.AllPermission; }};\n'


def guide_section(title):
	text = read(f"{TOP}/Documentation/guide/dvm.md").decode()
	return text.split(f"\n## {title}\n")[1].split("\n## ")[0]


def guide_script(title):
	return "".join(re.findall(r"^    (.*\n)", guide_section(title), re.M))


def guide_command(title):
	"""Runs the section in a shell that becomes its last command, the server."""
	*steps, last = re.split(r"(?<![\\|])\n", guide_script(title).strip())
	return ["bash", "-e", "-o", "pipefail", "-c", "\n".join([*steps, f"exec env {last}"])]


def compile_java(directory, class_path, *sources):
	subprocess.run(["javac", *(f"-J{flag}" for flag in QUICK), "--release", "17", "-cp", class_path, "-d", directory,
			*sources], check=True)


def probe_compile(top, api, package):
	"""Returns the files of the web application."""
	source = write(f"{top}/Probe.java", read(f"{SOURCES}/Probe.java").decode().replace("jakarta.", f"{package}."))
	compile_java(top, api, source)
	classes = {f"WEB-INF/classes/probe/{name}": read(f"{top}/probe/{name}") for name in os.listdir(f"{top}/probe")}
	return {**classes, "WEB-INF/web.xml": DESCRIPTOR, "WEB-INF/lib/library.jar": zip_of({"library.txt": "x"}),
		"own.txt": "done", "probe.jsp": "<%= probe.Probe.attempt(request) %>", "late.jsp": "${'do'}ne"}


def applications_install(base, files, peer):
	"""Returns the site's grants: each application has its data, and the shop a port and a variable too."""
	for name in APPLICATIONS:
		write(f"{base}/data/{name}/file", "<a/>")
		for path, content in files.items():
			write(f"{base}/webapps/{name}/{path}", content)
	return "".join(f"""grant codeBase "file:{base}/webapps/{name}/-" {{
		permission java.io.FilePermission "{base}/data/{name}/-", "read,write";
	}};""" for name in APPLICATIONS) + f"""grant codeBase "file:{base}/webapps/shop/-" {{
		permission java.net.SocketPermission "127.0.0.1:{peer}", "connect";
		permission java.lang.RuntimePermission "getenv.SHOP";
	}};\n"""


def environment(top, stock, **more):
	"""With a stock JDK, also links its secured copy into the directory; None stands for the SecurityManager."""
	if stock:
		os.symlink(jdks.secured(stock), f"{top}/jdk")
	home = stock or next(home for home in jdks.installed() if jdks.release(home) == 17)
	return {**os.environ, "JAVA_HOME": home, "PATH": f"{BIN}:{home}/bin:{os.environ['PATH']}", **more}


@contextlib.contextmanager
def running(top, command, variables, ready):
	"""Runs the server until the block ends, and prints its log. Yields the process."""
	with open(f"{top}/log", "wb") as log:
		process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=top, env=variables)
	try:
		wait_for("the server", lambda: process.poll() is not None or ready.encode() in read(f"{top}/log"), limit=600)
		assert process.poll() is None, f"the server exited with status {process.returncode}"
		yield process
	finally:
		process.terminate()
		process.wait()
		print(read(f"{top}/log").decode(errors="replace"))


@contextlib.contextmanager
def tomcat_running(top, stock, files, peer, options=()):
	"""Yields the instance and its process."""
	tomcat = Tomcat(f"{top}/instance")
	shutil.copytree(f"{HOME}/skel/policy", f"{tomcat.base}/policy")
	with open(f"{tomcat.base}/policy/catalina.policy", "a", encoding="utf-8") as policy:
		policy.write(applications_install(tomcat.base, files, peer) + DEBIAN_GRANT)
	variables = environment(top, stock, CATALINA_BASE=tomcat.base, JAVA_OPTS=" ".join(options))
	command = guide_command("Tomcat") if stock else [f"{HOME}/bin/catalina.sh", "run", "-security"]
	with running(top, command, variables, "Server startup in") as process:
		yield tomcat, process
