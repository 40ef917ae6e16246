# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # tools/lab sets $lab and $top
# The commands of tools/lab that concern its mail nodes.
set -euo pipefail
# shellcheck source=tools/lib/lab/node.sh
. "$top/tools/lib/lab/node.sh"
# shellcheck source=tools/lib/lab/message.sh
. "$top/tools/lib/lab/message.sh"
# shellcheck source=tools/lib/lab/directory.sh
. "$top/tools/lib/lab/directory.sh"
# shellcheck source=tools/lib/lab/webmail.sh
. "$top/tools/lib/lab/webmail.sh"
# shellcheck source=tools/lib/progress.sh
. "$top/tools/lib/progress.sh"

quote() { sed 's/^/  | /'; }

# programs_install GROUP...: those of tools/setup
programs_install() {
	local make=(make -C "$top" --no-print-directory PREFIX=/usr) count
	step 'packages'
	"$top/tools/setup" "$@"
	step 'build'
	count=$("${make[@]}" -n V=1 mail | awk '/ -MMD / { count++ } END { print count + 0 }')
	((count)) || say 'nothing to compile'
	progress_run "compiling $count files" '^  CC ' "$count" "${make[@]}" -j"$(nproc)" V=0 mail || die 'the build failed'
	# A running node has its program open, so the new one replaces it by name.
	rm -rf "$prefix.new"
	"${make[@]}" install-mail "DESTDIR=$prefix.new" >/dev/null ||
		die 'cannot install the programs' "make install-mail DESTDIR=$prefix.new"
	rm -rf "$prefix"
	mv "$prefix.new" "$prefix"
}

# failover_show N: a server that survives; it may be node 2
failover_show() {
	step 'node 1 dies'
	node_signal 1 KILL killed
	retry "node $1 to notice" cluster_is "$1" degraded
	retry 'new leaders' cluster_is 2 'degraded: [0-9] of [0-9] nodes up; [^;]*; node1 is down'
	node_ctl 2 cluster status
	message_read 2 "$1"
	step 'mail arrives without node 1'
	message_send "$1" 'Sent while node 1 was down'
	step 'node 1 returns and catches up'
	node_start 1
	retry 'node 1 to catch up' cluster_is 1 healthy
	node_ctl 1 cluster status
	message_read 1 1
}

# hints_print COUNT
hints_print() {
	local password
	password=$(account_password "$recipient")
	cat <<-END

	The lab runs on this machine. Its accounts are $sender and $recipient (passwords: $lab/passwords).

	  send      swaks -s 127.0.0.1:$(node_port 1 smtp) -t $recipient -f you@example.org
	  read      curl --insecure -u $recipient:$password pop3s://127.0.0.1:$(node_port "$1" pop3s)/1
	            curl --insecure -u $recipient:$password 'imaps://127.0.0.1:$(node_port "$1" imaps)/INBOX;MAILINDEX=1'
	  submit    swaks -s 127.0.0.1:$(node_port 1 submission) -tls -au $recipient -ap $password -f $recipient -t $sender
	  look      tools/lab status; tools/lab logs -f; curl -s http://127.0.0.1:$(node_port 1 metrics)/metrics
	  console   https://127.0.0.1:$(node_port 1 dashboard)/ as $sender with the password $(account_password "$sender")
	  user page https://127.0.0.1:$(node_port 1 portal)/ as $recipient with the password $password
	  manage    $prefix/usr/bin/porcupinectl --socket $lab/run/control --help
	END
	! tiebreaker_exists || say '  break     tools/lab kill 2; tools/lab start 2; node 3 is the tiebreaker'
	(($1 < 3)) || say '  break     tools/lab kill 2; tools/lab start 2; tools/lab chaos'
	(($1 < 3)) || say '  grow      tools/lab add'
	webmail_exists || say '  webmail   tools/lab webmail'
	say '  stop      tools/lab down            (mail stays; --purge removes it)'
}

# tiebreaker_refuse COMMAND
tiebreaker_refuse() {
	! tiebreaker_exists || die "$1 needs a lab without a tiebreaker" 'OSNC_LAB=DIR selects another lab'
}

# tiebreaker_prepare EXISTING COUNT
tiebreaker_prepare() {
	! tiebreaker_exists || return 0
	(($1 < 3)) || die "--tiebreaker: the lab already has $1 servers" \
		'tools/lab down --purge removes it; OSNC_LAB=DIR selects another lab'
	(($2 == 3)) || die "--tiebreaker: the lab has two servers and their tiebreaker, so omit --nodes $2"
	mkdir -p "$(node_directory 3)" || die "cannot create $lab" 'name another place: OSNC_LAB=DIR tools/lab up'
	: >"$(node_directory 3)/tiebreaker"
}

lab_up() {
	local existing count servers n with_directory=0 with_tiebreaker=0 groups=(lab)
	existing=$(node_count)
	count=$((existing > 3 ? existing : 3))
	while (($#)); do
		case $#:$1 in
		*:--directory) with_directory=1 ;;
		*:--tiebreaker) with_tiebreaker=1 ;;
		*:--nodes=*) count=${1#*=} ;;
		[2-9]:--nodes) count=$2 && shift ;;
		*) die 'usage: tools/lab up [--nodes N | --tiebreaker] [--directory]' ;;
		esac
		shift
	done
	[[ $count =~ ^[1-9]$ ]] || die "--nodes $count: name a number from 1 to 9"
	((count >= existing)) || die "the lab has $existing nodes and cannot shrink to $count" \
		'tools/lab down --purge removes it; OSNC_LAB=DIR selects another lab'
	((!with_tiebreaker)) || tiebreaker_prepare "$existing" "$count"
	((count == 3)) || tiebreaker_refuse "--nodes $count"
	servers=$count
	! tiebreaker_exists || servers=2
	if ((with_directory)) || directory_exists; then
		groups+=(ldap)
	fi
	programs_install "${groups[@]}"
	step 'nodes'
	! directory_exists || directory_start
	for ((n = 1; n <= count; n++)); do
		node_prepare "$n" "$count"
		node_start "$n"
	done
	if ((count > 1)); then
		step 'cluster'
		cluster_form "$count"
	fi
	step 'accounts'
	accounts_create
	node_ctl 1 role set "$sender" administrator
	step 'a message'
	message_send 1 'The first message, with an attachment'
	if ((count >= 3)); then failover_show $((servers > 2 ? 3 : 2)); else message_read "$count" 1; fi
	if ((with_directory)); then
		step 'the directory'
		directory_exists || directory_create
		directory_start
		directory_connect "$servers"
	fi
	! webmail_exists || webmail_start
	hints_print "$servers"
	! webmail_exists || webmail_hints_print
	! directory_exists || directory_hints_print
}

lab_add() {
	local count n
	(($# == 0)) || die 'usage: tools/lab add'
	node_require 1
	tiebreaker_refuse add
	count=$(node_count)
	((count >= 2)) || die 'a lone node is not a cluster' 'tools/lab up --nodes 3 makes it one'
	((count < 9)) || die 'the lab has 9 nodes, which is its limit'
	for ((n = 1; n <= count; n++)); do
		node_pid "$n" >/dev/null || die "node $n is down" "tools/lab start $n starts it"
	done
	node_prepare "$n" "$n"
	node_start "$n"
	PYTHONPATH=$top/tests/lib python3 -B "$top/tests/fault/lab-join"
	node_ctl "$n" cluster status
}

lab_down() {
	local count n stopped
	[[ -z ${1:-} || $1 == --purge ]] || die 'usage: tools/lab down [--purge]'
	count=$(node_count)
	stopped=$(
		for ((n = count; n >= 1; n--)); do node_signal "$n" TERM stopped || exit; done
		! site_exists || site_exec down "${1:-}"
	)
	say "${stopped:-no node runs}"
	directory_signal TERM stopped
	webmail_stop
	[[ ${1:-} == --purge && (-e $lab/porcupined.conf || -e $lab/ports) ]] || return 0
	rm -rf "${lab:?}"/{node[2-9],directory,webmail,store,tls,trace,run,prefix,prefix.new,log,ports,passwords,porcupined.conf} \
		"$lab"/{dashboard-password,{sent,wire,read}.eml,swaks.log,curl.log,history.jsonl}
	rmdir "$lab" 2>/dev/null || true
	say "removed $lab"
}

lab_kill() {
	! site_has "$1" || site_exec kill "$1"
	if [[ $1 == directory ]]; then
		directory_require
		directory_pid >/dev/null || say 'the directory is not running'
		directory_signal KILL killed
		return
	fi
	node_require "$1"
	node_pid "$1" >/dev/null || say "node $1 is not running"
	node_signal "$1" KILL killed
}

lab_start() {
	! site_has "$1" || site_exec start "$1"
	if [[ $1 == directory ]]; then
		directory_require
		directory_start
		return
	fi
	node_require "$1"
	node_start "$1"
}

# status_json PID...: one for each node; empty if the node is down
status_json() {
	local site=null
	! site_exists || site=$(site_exec json)
	python3 - "$lab" "$site" "$prefix" "$ldap_base" "$(directory_pid || true)" "$@" <<-'END'
	import json, os, sys
	lab, site, prefix, base, slapd, *pids = sys.argv[1:]
	def rows(path, separator):
	    try:
	        return [line.rstrip("\n").split(separator, 1) for line in open(path)]
	    except OSError:
	        return []
	def node(number, pid):
	    directory = lab if number == 1 else f"{lab}/node{number}"
	    return {"name": f"node{number}", "pid": int(pid) if pid else None,
	            "ports": {name: int(port) for name, port in rows(directory + "/ports", "=")},
	            "control": directory + "/run/control", "store": directory + "/store",
	            "tiebreaker": os.path.exists(directory + "/tiebreaker")}
	def directory():
	    ports = dict(rows(lab + "/directory/ports", "="))
	    if not ports:
	        return None
	    return {"pid": int(slapd) if slapd else None, "url": "ldaps://127.0.0.1:" + ports["ldaps"], "base": base,
	            "ca_file": lab + "/directory/ca.pem", "password_file": lab + "/directory/password"}
	nodes = [node(number, pid) for number, pid in enumerate(pids, 1)]
	first = nodes[0] if nodes else node(1, "")
	print(json.dumps({
	    "running": bool(first["pid"]),
	    "pid": first["pid"],
	    "ports": first["ports"],
	    "accounts": [{"address": a, "password": p} for a, p in rows(lab + "/passwords", " ")],
	    "folders": {"lab": lab, "store": first["store"], "prefix": prefix, "tls": lab + "/tls"},
	    "files": {"settings": lab + "/porcupined.conf", "control": first["control"], "log": lab + "/log"},
	    "nodes": nodes,
	    "directory": directory(),
	    "site": json.loads(site),
	}, indent=1))
	END
}

lab_status() {
	local count n pid pids=() running=
	[[ -z $1 || $1 == --json ]] || die 'usage: tools/lab status [--json]'
	count=$(node_count)
	for ((n = 1; n <= count; n++)); do
		pids+=("$(node_pid "$n" || true)")
		[[ -z ${pids[n - 1]} ]] || running=${running:-$n}
	done
	if [[ ${1:-} == --json ]]; then
		status_json "${pids[@]}"
		return
	fi
	if site_exists && (site_exec status); then
		[[ $running ]] || return 0
	fi
	if [[ -z $running ]]; then
		say "no node runs (lab: $lab)"
		return 1
	fi
	say "lab: $lab; ports are on 127.0.0.1"
	for ((n = 1; n <= count; n++)); do
		if [[ -n ${pids[n - 1]} ]]; then say "node $n: process ${pids[n - 1]}"; else say "node $n: down"; fi
		paste -s -d ' ' "$(node_directory "$n")/ports" | fold -s -w 76 | sed 's/^/  /'
	done
	if pid=$(directory_pid); then
		say "directory: process $pid, $(directory_url)"
	elif directory_exists; then
		say 'directory: down'
	fi
	if pid=$(webmail_pid httpd); then
		say "webmail: process $pid, $(webmail_url)"
	elif webmail_exists; then
		say 'webmail: down'
	fi
	if ((count > 1)); then node_ctl "$running" cluster status; else node_ctl 1 status; fi
}

lab_logs() {
	local word n=1 options=(-n +1)
	for word; do
		if [[ $word == -f ]]; then options=(-n 50 -f); else n=$word; fi
	done
	! site_has "$n" || site_exec logs "$n" "${options[@]}"
	if [[ $n == directory ]]; then
		directory_require
		exec tail "${options[@]}" "$ldap/log"
	fi
	node_require "$n"
	exec tail "${options[@]}" "$(node_directory "$n")/log"
}
