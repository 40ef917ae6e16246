# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares what two stock IPFIX readers make of nat64ctl log export with the module's tables. Waits end only with the
VM's time limit.

usage: ipfix.py NAT64CTL
"""
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time

from osnc.vm.netns import carried, opened

NAT64CTL = sys.argv[1]
COLLECTOR, NFCAPD = ("127.0.0.1", 4739), ("127.0.0.1", 4740)
CLIENT, SERVER, POOL4 = "2001:db8:1::2", "198.51.100.2", "192.0.2.16"


def run(*command):
	return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def ctl(command):
	return run(NAT64CTL, *command.split())


def start(*command):
	return subprocess.Popen(command, stderr=subprocess.PIPE, text=True)


def logged(process, text):
	for line in process.stderr:
		print(line, end="", flush=True)
		if text in line:
			return
	raise AssertionError(f"{process.args} ended without '{text}'")


def exporter_start(*options, host=COLLECTOR[0]):
	process = start(NAT64CTL, "log", "export", *options, f"{host}:{COLLECTOR[1]}")
	logged(process, "exporting")
	return process


def stop(process):
	process.terminate()
	assert process.wait() == 0


class Capture:
	"""The messages of one exporter, as ipfixDump reads them."""

	def __init__(self):
		self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
		self.socket.bind(COLLECTOR)
		self.messages = []

	def until(self, condition):
		"""Returns the records, once they meet the condition."""
		while True:
			self.messages.append(self.socket.recv(2000))
			assert len(self.messages[-1]) <= 1232
			with open("/run/captured", "wb") as file:
				file.write(b"".join(self.messages))
			text = run("ipfixDump", "--in", "/run/captured", "--data")
			records = [dict(re.findall(r"\) +(\w+) : (.*)", part)) for part in text.split("--- data record")[1:]]
			if condition(records):
				return records


def having(records, event):
	return [record for record in records if record["natEvent"] == str(event)]


def static_ports(records, event):
	return {int(record["sourceTransportPort"]) for record in having(records, event)}


def converse():
	"""Returns the ports of a new UDP session: the client's, the pool's and the server's."""
	sender = opened("client", socket.AF_INET6, socket.SOCK_DGRAM)
	listener = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(SERVER, 0))
	seen = carried(sender, (f"2001:db8:64::{SERVER}", listener.getsockname()[1]), listener, b"x")
	return sender.getsockname()[1], seen[1], listener.getsockname()[1]


def nfcapd_read(messages):
	os.mkdir("/run/flows")
	nfcapd = start("nfcapd", "-w", "/run/flows", "-b", NFCAPD[0], "-p", str(NFCAPD[1]))
	logged(nfcapd, "Startup nfcapd")
	with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
		for message in messages:
			sender.sendto(message, NFCAPD)
	# It has then read all messages, and waits for the next.
	while run("ss", "-Hnua", f"sport = {NFCAPD[1]}").split()[1] != "0" or \
	      "skb_wait" not in run("ps", "-o", "wchan:40=", str(nfcapd.pid)):
		time.sleep(0.2)
	nfcapd.terminate()
	logged(nfcapd, "Sequence Errors: 0, Bad Packets: 0")
	nfcapd.wait()
	return json.loads(run("nfdump", "-R", "/run/flows", "-o", "json"))


def test_sessions():
	capture, began = Capture(), time.time()
	exporter = exporter_start("--sessions")
	own, pool, remote = converse()
	capture.until(lambda records: having(records, 6))
	first = int(re.search(rf"#0 {POOL4}#(\d+) length=64 ports=16", ctl("block list lab"))[1])
	ctl("session flush lab")
	records = capture.until(lambda records: having(records, 7) and having(records, 11))
	stop(exporter)
	capture.socket.close()
	block, = having(records, 16)
	numbers = [int(block[name]) for name in ("portRangeStart", "portRangeEnd", "sourceIPv6PrefixLength")]
	assert numbers == [first, first + 15, 64], block
	assert {record["natInstanceID"] for record in records} == {str(json.loads(ctl("--json instance list"))[0]["id"])}

	flows = nfcapd_read(capture.messages)
	keys = ("nat_event", "src6_addr", "src_port", "proto", "src4_xlt_ip", "src_xlt_port", "dst4_xlt_ip", "dst_port")
	read = {tuple(str(flow.get(key, 0)) for key in keys) for flow in flows}
	wanted = [("NAT64 BIB create", CLIENT, 80, 6, POOL4, 8080, "0.0.0.0", 0),
		  ("Port block allocation", "2001:db8:1::", 0, 0, POOL4, first, "0.0.0.0", 0)]
	for verb in ("create", "delete"):
		wanted += [(f"NAT64 BIB {verb}", CLIENT, own, 17, POOL4, pool, "0.0.0.0", 0),
			   (f"NAT64 session {verb}", CLIENT, own, 17, POOL4, pool, SERVER, remote)]
	assert read >= {tuple(map(str, row)) for row in wanted}, read
	for flow in flows:
		assert began - 1 <= time.mktime(time.strptime(flow["t_event"][:19], "%Y-%m-%dT%H:%M:%S")) <= time.time(), flow


def hosts_write(*addresses):
	with open("/etc/hosts", "w", encoding="ascii") as file:
		file.writelines(f"{address} collector\n" for address in addresses)


def test_name():
	"""The collector's name gets other addresses, of which only the IPv4 one listens."""
	capture = Capture()
	hosts_write("127.0.0.2")
	exporter = exporter_start(host="collector")
	logged(exporter, "the collector is unreachable")
	hosts_write("::1", COLLECTOR[0])
	logged(exporter, "reachable again")
	capture.until(lambda records: having(records, 10))
	stop(exporter)
	capture.socket.close()


def test_bad_day():
	"""The collector starts late, the exporter falls behind, and the instance is removed."""
	exporter = exporter_start("--buffer=4")
	converse()
	logged(exporter, "the collector is unreachable")
	capture = Capture()
	logged(exporter, "reachable again")
	capture.until(lambda records: having(records, 16) and having(records, 10))

	exporter.send_signal(signal.SIGSTOP)
	ports = {80, 81, *range(9000, 9100)}
	text = ctl("save").replace("#80 ", "#81 ")
	text += "".join(f"bib lab udp {CLIENT}#{port} {POOL4}#{port}\n" for port in ports - {80, 81})
	subprocess.run([NAT64CTL, "load", "-"], input=text, text=True, check=True)
	exporter.send_signal(signal.SIGCONT)
	logged(exporter, "raise --buffer")
	records = capture.until(lambda records: static_ports(records, 10) == ports and having(records, 11))
	assert static_ports(records, 11) == {80}

	ctl("instance remove lab")
	records = capture.until(lambda records: static_ports(records, 11) == ports and having(records, 17))
	stop(exporter)
	capture.socket.close()
	assert len(having(records, 11)) == len(ports) and not having(records, 6)


def forwarded(records, event):
	return sorted(record["postNATSourceIPv4Address"] for record in having(records, event))


def test_port_forward():
	"""A forward on every address has a record for each, and follows the router's addresses."""
	first, second, third = "198.51.100.1", "198.51.100.3", "198.51.100.4"
	forward = f"lab tcp {CLIENT}#443 0.0.0.0#443"
	ctl("instance add lab mode=stateful pool6=2001:db8:64::/96")
	run("ip", "address", "add", f"{second}/32", "dev", "n4")
	ctl(f"bib add {forward}")
	capture, exporter = Capture(), exporter_start()
	assert forwarded(capture.until(lambda records: having(records, 10)), 10) == [first, second]
	run("ip", "address", "add", f"{third}/32", "dev", "n4")
	run("ip", "address", "delete", f"{second}/32", "dev", "n4")
	records = capture.until(lambda records: having(records, 11))
	assert (forwarded(records, 10), forwarded(records, 11)) == ([first, second, third], [second]), records
	ctl(f"bib remove {forward}")
	ctl(f"bib add {forward}")
	records = capture.until(lambda records: len(having(records, 10)) == 5)
	assert forwarded(records, 10) == [first, first, second, third, third], records
	assert forwarded(records, 11) == [first, second, third], records
	stop(exporter)


def test_bad_address():
	invalid = "is not NAME:PORT, IPV4:PORT or [IPV6]:PORT"
	for name, words in (("collector", invalid), ("10.1:4739", invalid), ("nowhere.invalid:4739", "cannot resolve")):
		done = subprocess.run([NAT64CTL, "log", "export", name], stderr=subprocess.PIPE, text=True)
		assert done.returncode == 1 and words in done.stderr, done


test_sessions()
test_name()
test_bad_day()
test_port_forward()
test_bad_address()
