# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tests/run
# Runs one job of tests/run: with a time limit, and in a session, a TMPDIR and a network namespace of its own.
set -euo pipefail

LOGS=build/test
has_namespaces=0

namespaces_probe() {
	if unshare --net ip link set lo up 2>/dev/null; then
		has_namespaces=1
	else
		echo 'cannot create network namespaces (they need root and ip): the tests share the ports of this host'
	fi
}

session_list() {
	ps -o pid=,stat= -s "$1" | awk '$2 !~ /^Z/ { print $1 }' || true
}

# session_end SESSION: ends its processes by pid, so that a time limit or Ctrl-C leaves nothing behind
session_end() {
	local pids
	pids=$(session_list "$1")
	[[ -n $pids ]] || return 0
	# shellcheck disable=SC2086
	kill -TERM $pids 2>/dev/null || true
	for _ in {1..10}; do
		sleep 0.05
		pids=$(session_list "$1")
		[[ -n $pids ]] || return 0
	done
	# shellcheck disable=SC2086
	kill -KILL $pids 2>/dev/null || true
}

job_abort() {
	local session scratch
	read -r session scratch 2>/dev/null <"$LOGS/$1.session" || return 0
	session_end "$session"
	rm -rf -- "$scratch"
}

# children_cpu_read: sets cpu to the CPU seconds of this shell's finished children
children_cpu_read() {
	local stat
	read -ra stat <"/proc/$BASHPID/stat"
	cpu=$(((stat[15] + stat[16] + 5) / 10))
	cpu=$((cpu / 10)).$((cpu % 10))
}

# job_execute NAME: build/test/NAME.result then holds 'STATUS SECONDS LIMIT CPU-SECONDS STATE'
job_execute() {
	local name=$1 limit=${job_limit[$1]} log=$LOGS/$1.log status=0 begin seconds left session scratch cpu
	eval "set -- ${job_command[$name]}"
	[[ $name != *#* ]] || set -- env "OSNC_ROUND=${name##*#}" "$@"
	if ((has_namespaces)) && [[ ! -v job_is_online[$name] ]]; then
		# shellcheck disable=SC2016 # for the other shell
		set -- unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
	fi
	scratch=$(mktemp -d -t osnc-test.XXXXXX)
	chmod 711 "$scratch"
	begin=${EPOCHREALTIME/[.,]/}
	# timeout is the leader of the session: its process id names whatever the test starts
	TMPDIR=$scratch setsid timeout --kill-after=10 "$limit" "$@" </dev/null >"$log" 2>&1 &
	session=$!
	echo "$session $scratch" >"$LOGS/$name.session"
	wait "$session" || status=$?
	seconds=$(((${EPOCHREALTIME/[.,]/} - begin) / 10000))
	printf -v seconds '%d.%02d' $((seconds / 100)) $((seconds % 100))
	# What reads from a test by a pipe (a sanitizer's symbolizer) may end a moment after it.
	for _ in {1..20}; do
		left=$(ps -o pid=,stat=,args= -s "$session" 2>/dev/null | awk '$2 !~ /^Z/' || true)
		[[ -n $left ]] || break
		sleep 0.1
	done
	if [[ -n $left ]]; then
		session_end "$session"
		printf '%s\n' 'left running and ended:' "$left" >>"$log"
		((status != 0)) || status=left
	fi
	rm -rf -- "$scratch"
	children_cpu_read
	echo "$status $seconds $limit $cpu $state" >"$LOGS/$name.result"
	rm -f -- "$LOGS/$name.session"
}
