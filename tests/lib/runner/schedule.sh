# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034,SC2004 # it shares its variables and associative arrays with tests/run
# Starts the jobs of tests/run, the costliest first, and keeps the CPUs busy.
set -euo pipefail

CPU_TIMES=/proc/stat
SAMPLE_SECONDS=0.5
# Many tests wait for timers. One more job than CPUs always runs, and further ones start while CPUs are idle.
POOL_MIN=$((jobs > 1 ? jobs + 1 : 1))
POOL_MAX=$((jobs > 1 ? 4 * jobs + 1 : 1))

queue=()           # the jobs that have not started, in order
declare -A pool=() # name -> process of the running jobs
busy_loops=()
queue_is_blocked=0 # no job of the queue can start before another ends

# queue_sort: the lanes first, since tests wait for them
queue_sort() {
	local name cost
	mapfile -t queue < <(
		for name in "${planned[@]}"; do
			cost=1000000000
			[[ -v job_lane[$name] ]] || cost=${row_cost[${name%#*}]}
			echo "$cost $name"
		done | LC_ALL=C sort -s -k 1,1rn | cut -d ' ' -f 2-
	)
}

# cpus_are_idle: whether a quarter of a CPU went unused since the last sample
sample_idle=0 sample_all=0
cpus_are_idle() {
	local fields idle all cpus=0 line lines
	mapfile -t lines <"$CPU_TIMES"
	for line in "${lines[@]}"; do
		[[ $line != cpu[0-9]* ]] || cpus=$((cpus + 1))
	done
	# The idle CPUs may be those that this run must not use.
	((cpus <= jobs)) || return 1
	read -ra fields <<<"${lines[0]}"
	idle=$((fields[4] + fields[5] - sample_idle))
	all=$((fields[1] + fields[2] + fields[3] + fields[4] + fields[5] - sample_all))
	((all >= 40 * cpus)) || return 1 # too few ticks of 10 ms
	sample_idle=$((sample_idle + idle))
	sample_all=$((sample_all + all))
	((4 * idle * cpus >= all))
}

job_is_ready() {
	local other
	for other in ${job_after[$1]} ${job_needs[$1]}; do
		[[ $other != @* ]] || other=${lane_last[${other#@}]:-none}
		[[ -v job_command[$other] ]] || other+="#$repeat"
		[[ ! -v job_command[$other] || -v ended[$other] ]] || return 1
	done
}

# job_start NAME: a job whose build has failed, or that --resume skips, ends at once
job_start() {
	local name=$1 other
	for other in ${job_needs[$name]}; do
		[[ ${ended[$other]} != 0 ]] || continue
		blocked[$other]=$((${blocked[$other]:-0} + 1))
		ended[$name]=blocked
		return
	done
	# What a build makes depends on the selection, and may be gone.
	if ((resume)) && [[ ! -v job_is_build[$name] ]] && grep -qs "^0 .* $state\$" "$LOGS/$name.result"; then
		result_record "$name" 'in an earlier run'
		return
	fi
	mkdir -p "$LOGS/${name%/*}"
	rm -f -- "$LOGS/$name.result"
	{
		job_execute "$name" {wakeup}>&-
		echo >&"$wakeup"
	} &
	pool[$name]=$!
}

# pool_fill SIZE: a pass over the whole queue is too costly to repeat at each sample while the builds run
pool_fill() {
	local index waiting=${#queue[@]}
	((!queue_is_blocked)) || return 0
	for index in "${!queue[@]}"; do
		((${#pool[@]} < $1)) || return 0
		job_is_ready "${queue[index]}" || continue
		job_start "${queue[index]}"
		unset "queue[index]"
	done
	((${#queue[@]} < waiting)) || queue_is_blocked=1
}

# pool_reap: waits until a job ends, or for the time of one sample
pool_reap() {
	local name
	read -r -t "$SAMPLE_SECONDS" -u "$wakeup" || true
	for name in "${!pool[@]}"; do
		if [[ ! -s $LOGS/$name.result ]] && kill -0 "${pool[$name]}" 2>/dev/null; then
			continue
		fi
		wait "${pool[$name]}" || job_abort "$name"
		unset "pool[$name]"
		queue_is_blocked=0
		result_record "$name"
	done
}

# A loop also ends by itself when tests/run is killed.
busy_loops_start() {
	while ((${#busy_loops[@]} < busy)); do
		while kill -0 $$ 2>/dev/null; do :; done &
		busy_loops+=($!)
	done
}

busy_loops_stop() {
	((${#busy_loops[@]})) || return 0
	kill "${busy_loops[@]}" 2>/dev/null || true
	wait "${busy_loops[@]}" 2>/dev/null || true
}

schedule_abort() {
	local name
	trap - INT TERM
	busy_loops_stop
	for name in "${!pool[@]}"; do
		job_abort "$name"
	done
	exit 130
}

schedule_run() {
	local size waiting
	namespaces_probe
	queue_sort
	exec {wakeup}<> <(:) # a pipe to which each job writes a line as it ends
	trap schedule_abort INT TERM
	busy_loops_start
	cpus_are_idle || true # the first sample begins here
	while ((${#queue[@]} || ${#pool[@]})); do
		size=$POOL_MIN
		if cpus_are_idle && ((${#pool[@]} >= POOL_MIN && ${#pool[@]} < POOL_MAX)); then
			size=$((${#pool[@]} + 1))
		fi
		waiting=${#queue[@]}
		pool_fill "$size"
		if ((${#pool[@]})); then
			pool_reap
		elif ((${#queue[@]} == waiting)); then
			die "these jobs wait for each other: ${queue[*]}"
		fi
	done
	busy_loops_stop
}
