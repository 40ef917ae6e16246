# SPDX-License-Identifier: GPL-2.0-or-later
"""The site's names and addresses. router.sh has the router's side of them."""
DOMAIN = "site.example"
MAIL = f"mail.{DOMAIN}"
ALICE, BOB, CAROL = f"alice@{DOMAIN}", f"bob@{DOMAIN}", "carol@remote.example"
NODES = ("node1", "node2", "node3", "node4")
SERVICES = (*NODES, "router", "broker", "dns", "remote", "guard")
PORTS = {"smtp": 25, "pop3": 110, "imap": 143, "submissions": 465, "submission": 587, "imaps": 993, "pop3s": 995,
	 "web": 443, "managesieve": 4190, "cluster": 7025, "metrics": 9725, "dashboard": 9727}

NUMBERS = {"node1": 1, "node2": 2, "node3": 3, "node4": 4, "services": 5, "desk": 6}
IPV6 = {host: f"2001:db8:1::{0x10 + number:x}" for host, number in NUMBERS.items()}
IPV4 = {host: f"192.0.2.{number}" for host, number in NUMBERS.items()}  # as the translator maps them
HOSTS = (*IPV6, "client")
POOL6 = "2001:db8:64::/96"
ROUTER6, ROUTER4 = "2001:db8:1::1", "198.51.100.1"
CLIENT, REMOTE, CLIENTS = "198.51.100.2", "198.51.100.25", "203.0.113.0/24"  # all on the host "client"

EXAMPLE = "/usr/share/osnc/examples/guessers"
BLOCK_SECONDS = 60
INSIDE = "/run/site"  # the site's directory, as its hosts see it
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
