# SPDX-License-Identifier: GPL-2.0-or-later
"""The time of one pipelined message to many accounts, on a cluster whose nodes are far apart."""
import statistics
import time

from mailrun import cluster_open
from osnc import network, require

ROUND_TRIP = 0.020
LEASE = 0.3  # seconds after which no node confirms an account without asking


def message_time(node, accounts):
	"""From MAIL to the reply that follows the message."""
	with node.smtp() as client:
		client.ehlo()
		begin = time.monotonic()
		envelope = ["MAIL FROM:<sender@client.example>", *(f"RCPT TO:<{account}>" for account in accounts)]
		client.send("".join(f"{line}\r\n" for line in (*envelope, "DATA")))
		codes = [client.getreply()[0] for _ in (*envelope, "DATA")]
		require(codes == [250] * len(envelope) + [354], f"{node} answers the envelope with {codes}")
		client.send("Subject: to many\r\n\r\ntext\r\n.\r\n")
		require(client.getreply()[0] == 250, f"{node} refuses the message")
		return time.monotonic() - begin


def measure(work, small):
	if not network.namespaces_available():
		print("  skipped: needs root for network namespaces")
		return []
	with cluster_open(work, 3 if small else 5, {"auth.yescrypt_cost": 1}, namespaces=True) as cluster:
		cluster.form().wait_balanced()
		accounts, times = cluster.accounts_add(*(f"u{number}" for number in range(100))), []
		with cluster.network.delayed(ROUND_TRIP / 2):
			for node in cluster.nodes * (1 if small else 3):
				time.sleep(LEASE)
				times.append(message_time(node, accounts))
	return [("recipients_100_seconds", max(times), "s", "one second", 1),
		("recipients_100_p50_seconds", statistics.median(times), "s")]
