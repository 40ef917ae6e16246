# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # tools/lab sets $lab
# The lab's mail nodes: their files, settings and processes. N is a node's number, from 1.
set -euo pipefail

user=osnc-lab
prefix=$lab/prefix

node_directory() { if (($1 == 1)); then echo "$lab"; else echo "$lab/node$1"; fi; }
node_hostname() { if (($1 == 1)); then echo node.lab.example; else echo "node$1.lab.example"; fi; }
node_port() { sed -n "s/^$2=//p" "$(node_directory "$1")/ports"; }
node_ctl() { "$prefix/usr/bin/porcupinectl" --socket "$(node_directory "$1")/run/control" "${@:2}"; }

tiebreaker_exists() { [[ -e $(node_directory 3)/tiebreaker ]]; }

node_count() {
	local n=0
	while [[ -e $(node_directory $((n + 1)))/porcupined.conf ]]; do n=$((n + 1)); done
	echo "$n"
}

# node_require WORD: fails unless WORD is the number of a node
node_require() {
	local count
	count=$(node_count)
	((count)) || die "lab not found in $lab" 'tools/lab up creates one'
	[[ $1 =~ ^[1-9]$ && $1 -le $count ]] || die "'$1' is not a node: name a number from 1 to $count"
}

# Fails unless the process of the pid file is the installed program.
node_pid() {
	local pid program
	pid=$(cat "$(node_directory "$1")/pid" 2>/dev/null) || return 1
	[[ $pid =~ ^[0-9]+$ ]] || return 1
	# A process that has dropped its privileges keeps its command line readable for all.
	read -r -d '' program 2>/dev/null <"/proc/$pid/cmdline" || return 1
	[[ $program == "$prefix/usr/sbin/porcupined" ]] && echo "$pid"
}

# ports_choose DIRECTORY NAME...: keeps a server's earlier ports. New ones lie below the ephemeral range, where no
# outgoing connection takes them while the server is down.
ports_choose() {
	python3 - "$lab" "$1/ports" "${@:2}" <<-'END'
	import contextlib, pathlib, random, socket, sys
	lab, path, names = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3:]
	path.touch()
	def read(file):
	    return dict(line.split("=") for line in file.read_text().split())
	ports = read(path)
	taken = {int(port) for file in (lab / "ports", *lab.glob("*/ports")) for port in read(file).values()}
	for name in names:
	    while name not in ports:
	        port = random.randrange(10000, 32768)
	        with socket.socket() as probe, contextlib.suppress(OSError):
	            probe.bind(("127.0.0.1", port))
	            if port not in taken:
	                taken.add(port)
	                ports[name] = port
	path.write_text("".join(f"{name}={port}\n" for name, port in ports.items()))
	END
}

# settings_print N COUNT
settings_print() {
	local directory listener
	directory=$(node_directory "$1")
	cat <<-END
	# Written by tools/lab up; see porcupined.conf(5).
	# The lab's domains are not in DNS.
	problems.check_domains = false;
	hostname = "$(node_hostname "$1")";
	user = "$( ((EUID)) || echo "$user")";
	metrics = { listen = "127.0.0.1:$(node_port "$1" metrics)"; };
	store = { path = "$directory/store"; };
	tls = { certificate = "$directory/tls/certificate.pem"; key = "$directory/tls/key.pem"; };
	autoconfig = { listen = "127.0.0.1:$(node_port "$1" autoconfig)"; };
	dashboard = { listen = "127.0.0.1:$(node_port "$1" dashboard)"; password_file = "$directory/tls/dashboard"; };
	portal = { listen = "127.0.0.1:$(node_port "$1" portal)"; };
	trace = { path = "$directory/trace"; };
	control = { path = "$directory/run/control"; };
	sendmail = { listen = [ "unix:$directory/run/submit" ]; };
	smtp = { listen = [ "127.0.0.1:$(node_port "$1" smtp)" ]; };
	END
	for listener in lmtp pop3s imaps submissions; do
		say "$listener = { listen = [ \"127.0.0.1:$(node_port "$1" $listener)\" ]; };"
	done
	for listener in pop3 imap submission managesieve; do
		say "$listener = { listen = [ \"127.0.0.1:$(node_port "$1" $listener)\" ]; plaintext_on_loopback = true; };"
	done
	if (($1 == 1)) && webmail_exists; then
		say "web = { listen = \"127.0.0.1:$(node_port 1 web)\"; };"
		say "webmail = { directory = \"$webmail/node\"; };"
	fi
	(($2 == 1)) || say "cluster = { name = \"node$1\"; listen = \"127.0.0.1:$(node_port "$1" cluster)\"; };"
}

# node_prepare N COUNT: also stops a node that runs with other settings
node_prepare() {
	local directory settings ports=(smtp lmtp pop3 pop3s imap imaps managesieve metrics submission submissions autoconfig dashboard portal)
	directory=$(node_directory "$1")
	mkdir -p "$directory"/{run,tls,store,trace} || die "cannot create $directory" 'name another place: OSNC_LAB=DIR tools/lab up'
	chmod 755 "$directory" "$directory/run"
	if ((EUID == 0)); then
		id "$user" >/dev/null 2>&1 ||
			useradd --system --no-create-home --home-dir "$lab" --shell /usr/sbin/nologin "$user" ||
			die "cannot create the user $user"
		chown "$user": "$directory"/{run,tls,store,trace}
	fi
	(($2 == 1)) || ports+=(cluster)
	if (($1 == 1)) && webmail_exists; then ports+=(web); fi
	ports_choose "$directory" "${ports[@]}"
	settings=$(settings_print "$1" "$2")
	[[ $settings == "$(cat "$directory/porcupined.conf" 2>/dev/null)" ]] || node_signal "$1" TERM stopped
	say "$settings" >"$directory/porcupined.conf"
}

node_start() {
	local directory pid i
	directory=$(node_directory "$1")
	if pid=$(node_pid "$1"); then
		say "node $1 already runs as process $pid"
		return
	fi
	: >>"$directory/log"
	chmod 644 "$directory/log"
	(
		cd /
		exec setsid "$prefix/usr/sbin/porcupined" --config "$directory/porcupined.conf" \
			</dev/null >>"$directory/log" 2>&1
	) &
	pid=$!
	disown
	echo "$pid" >"$directory/pid"
	for ((i = 0; i < 1200; i++)); do
		if ! kill -0 "$pid" 2>/dev/null; then
			rm -f "$directory/pid"
			tail -n 5 "$directory/log" | quote >&2
			die "node $1 did not start; the end of its log is above" "settings: $directory/porcupined.conf" \
				"if a port is taken: tools/lab down --purge, then tools/lab up"
		fi
		if node_ctl "$1" log-level >/dev/null 2>&1; then
			say "node $1 is ready as process $pid"
			return
		fi
		sleep 0.1
	done
	die "node $1 is not ready after 120 s" "its log: $directory/log"
}

# True once PID has released its files, even if its parent has not reaped it yet.
process_ended() {
	local status
	status=$(cat "/proc/$1/status" 2>/dev/null) || return 0
	[[ $status == *$'State:\tZ'* && $status == *$'Threads:\t1\n'* ]]
}

# node_signal N SIGNAL VERB: ends the node if it runs, and waits for that
node_signal() {
	local pid i
	if pid=$(node_pid "$1"); then
		kill "-$2" "$pid"
		kill -CONT "$pid" 2>/dev/null || true
		for ((i = 0; i < 1200; i++)); do
			! process_ended "$pid" || break
			sleep 0.05
		done
		process_ended "$pid" || die "node $1 has not ended after 60 s" "its log: $(node_directory "$1")/log" \
			"tools/lab kill $1 ends it; no acknowledged mail is lost"
		say "$3 node $1, process $pid"
	fi
	rm -f "$(node_directory "$1")/pid"
}

# retry WHAT COMMAND...: repeats COMMAND until it succeeds
retry() {
	local deadline=$((SECONDS + 120))
	until "${@:2}"; do
		((SECONDS < deadline)) || die "waited 120 s for $1" 'see tools/lab status and tools/lab logs N'
		sleep 0.2
	done
}

# cluster_is N PATTERN: the start of the summary as node N sees it
cluster_is() { node_ctl "$1" cluster status 2>/dev/null | grep -E "^($2)" >/dev/null; }
cluster_is_balanced() { node_ctl "$1" --json cluster status 2>/dev/null | grep -E '"balanced": ?true' >/dev/null; }
cluster_serves() { cluster_is "$1" 'healthy|degraded'; }

# cluster_form COUNT: joins the nodes that are not members yet
cluster_form() {
	local n role=()
	! cluster_is 1 single || node_ctl 1 cluster init | sed -n '1s/^/node 1 starts the cluster: /p'
	retry 'node 1 to reach a majority' cluster_serves 1
	for ((n = 2; n <= $1; n++)); do
		if ((n == 3)) && tiebreaker_exists; then role=(--tiebreaker); fi
		! cluster_is "$n" single ||
			node_ctl "$n" cluster join "${role[@]}" "127.0.0.1:$(node_port 1 cluster)" "$(node_ctl 1 cluster token)" |
			sed -n "1s/^/node $n joins: /p"
	done
	(($1 <= 3)) || say 'the shards split and spread'
	retry 'a balanced cluster' cluster_is_balanced 1
	retry 'a healthy cluster' cluster_is 1 healthy
	node_ctl 1 cluster status
}
