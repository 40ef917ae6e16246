# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tests/run
# The job pool of tests/run: starts tests, limits their time, counts and reports them.
set -euo pipefail

LOGS=build/test
passed=0
failed=0
skipped=0
reds=()
skips=()
jobs=${OSNC_JOBS:-$(nproc)}
slower=1             # times the limit of a test: a debug kernel's machines are slow
isolated=0           # whether tests get a network namespace each
# Tests that may run side by side, those of two parts too. Many wait for timers: the extra one keeps the CPUs busy.
at_once=$((jobs > 1 ? jobs + 1 : 1))
timings=()           # 'SECONDS CPU-SECONDS NAME' of the tests that have ended
declare -A pool=()   # process -> name of the tests under way
declare -A ended=()  # name -> status of the tests that have ended

# What is left of a session is ended, by pid: a time limit or Ctrl-C leaves nothing behind.
end_session() {
	local pids
	pids=$(ps -o pid= -s "$1" 2>/dev/null | tr -d ' ' || true)
	[[ -n $pids ]] || return 0
	# shellcheck disable=SC2086
	kill -TERM $pids 2>/dev/null || true
	sleep 0.5
	pids=$(ps -o pid= -s "$1" 2>/dev/null | tr -d ' ' || true)
	# shellcheck disable=SC2086
	[[ -z $pids ]] || kill -KILL $pids 2>/dev/null || true
}

stop() {
	local name session scratch
	trap - INT TERM
	for name in "${pool[@]}"; do
		read -r session scratch 2>/dev/null <"$LOGS/$name.session" || continue
		end_session "$session"
		rm -rf -- "$scratch"
	done
	exit 130
}
trap stop INT TERM

report() {
	local verdict=$1 name=$2 seconds=$3 note=${4:-}
	printf '  %-4s  %-44s %8s s  %s\n' "$verdict" "$name" "$seconds" "$note"
}

# stated FILE KEY: the value of a line '# test: KEY VALUE' near the top of FILE
stated() {
	local line lines pattern="^[^[:alnum:]]*test: $2[[:space:]]*(.*)\$"
	[[ -f $1 ]] || return 0
	mapfile -t -n 20 lines <"$1"
	for line in "${lines[@]}"; do
		[[ $line =~ $pattern ]] || continue
		echo "${BASH_REMATCH[1]} "
		return
	done
}

# children_cpu_read: sets cpu to the whole CPU seconds of this shell's finished children
children_cpu_read() {
	local stat
	read -ra stat <"/proc/$BASHPID/stat"
	cpu=$(((stat[15] + stat[16] + 50) / 100))
}

# execute NAME LIMIT COMMAND...: runs it in a session and a TMPDIR of its own; build/test/NAME.result holds 'STATUS SECONDS LIMIT CPU-SECONDS STATE'
execute() {
	local name=$1 limit=$2 log=$LOGS/$1.log status=0 begin seconds left session scratch cpu
	shift 2
	if ((isolated && EUID == 0)) && unshare --net true 2>/dev/null; then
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
		end_session "$session"
		printf '%s\n' 'left running and ended:' "$left" >>"$log"
		((status != 0)) || status=left
	fi
	rm -rf -- "$scratch"
	children_cpu_read
	echo "$status $seconds $limit $cpu $state" >"$LOGS/$name.result"
	rm -f -- "$LOGS/$name.session"
}

# account NAME [NOTE]: counts and reports one that has ended
account() {
	local name=$1 log=$LOGS/$1.log status=none seconds=0 limit=0 cpu=0 why
	read -r status seconds limit cpu _ 2>/dev/null <"$LOGS/$name.result" || true
	ended[$name]=$status
	timings+=("$seconds $cpu $name")
	case $status in
	0)
		passed=$((passed + 1))
		report pass "$name" "$seconds" "${2:-}"
		return
		;;
	77)
		why=$(tail -n 1 -- "$log")
		if [[ -n $why ]]; then
			skipped=$((skipped + 1))
			skips+=("$name: $why")
			report skip "$name" "$seconds" "$why"
			return
		fi
		why='skipped without a reason'
		;;
	124 | 137) why="over its limit of $limit s, or killed" ;;
	left) why='left processes running' ;;
	none) why='its result was lost' ;;
	*) why="exit status $status" ;;
	esac
	failed=$((failed + 1))
	reds+=("$name: $why")
	report FAIL "$name" "$seconds" "$why; $log"
}

# reap: waits until one of the tests under way has ended
reap() {
	local pid
	wait -n -p pid "${!pool[@]}" || true
	account "${pool[$pid]}"
	unset "pool[$pid]"
}

# drain ROOM: waits until fewer than ROOM tests are under way
drain() {
	while ((${#pool[@]} >= $1 && ${#pool[@]} > 0)); do
		reap
	done
}

# run_test NAME LIMIT COMMAND...: NAME is PART/TEST. Returns at once if there is room for more beside it.
run_test() {
	local name=$1 limit=$2 word
	shift 2
	if ((list)); then
		echo "$name"
		return
	fi
	word=$(stated "$1" only)
	if [[ ${word%% *} == long && $long == 0 ]]; then
		skipped=$((skipped + 1))
		skips+=("$name: only in tests/run long")
		report skip "$name" 0.00 'only in tests/run long'
		return
	fi
	if ((resume)) && grep -qs "^0 .* $state\$" "$LOGS/$name.result"; then
		account "$name" 'in an earlier run'
		return
	fi
	word=$(stated "$1" limit)
	limit=${word:-$limit}
	limit=${limit%% *}
	if ((long)); then
		word=$(stated "$1" long-limit)
		limit=${word:-$((limit * 10))}
		limit=${limit%% *}
	fi
	mkdir -p "$(dirname "$LOGS/$name")"
	rm -f -- "$LOGS/$name.result"
	limit=$((limit * slower * OSNC_TIME_SCALE))
	execute "$name" "$limit" "$@" &
	pool[$!]=$name
	drain "$at_once"
}

# summary_print SECONDS: the end of the output, which is enough to find the cause of a failure
summary_print() {
	local red
	printf '\n'
	((skipped == 0)) || printf 'skipped: %s\n' "${skips[@]}"
	printf 'slowest tests:\n'
	mkdir -p "$LOGS"
	printf '%s\n' "${timings[@]}" | LC_ALL=C sort -rn >"$LOGS/timings"
	awk 'NF && NR <= 10 { printf "  %-44s %8s s, %4d s of CPU\n", $3, $1, $2 }' "$LOGS/timings"
	for red in "${reds[@]}"; do
		printf 'failed: %s\n' "$red"
		[[ ! -f $LOGS/${red%%: *}.log ]] ||
			tail -n 30 -- "$LOGS/${red%%: *}.log" | tr -d '\0\r' | awk '{ print "        | " $0 }'
	done
	printf '%s\n' "${timings[@]}" | awk -v all="$1" '{ cpu += $2 } END { printf "%d s, %d s of CPU\n", all, cpu }'
	printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
}
