# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For tests written in bash. Source it first: `. tests/lib/test.sh` (tests start at the top of the tree).
#
#   skip REASON            end as skipped
#   fail MESSAGE           end as failed
#   expect NAME WANT GOT   fail unless the two strings are equal
#   at_exit COMMAND...     run COMMAND when the test ends, last registered first
#   wait_for SECONDS COMMAND...
#                          repeat COMMAND each 50 ms (in a VM: 300 ms) until it succeeds; fails (returns 1) after
#                          SECONDS times OSNC_TIME_SCALE
#   free_port              print a TCP port of 127.0.0.1 that nothing listens on
#   build_targets ARGUMENT...
#                          make them, unless tests/run has (OSNC_BUILT=1): an idle make of the modules takes seconds
#   end_process PID        SIGTERM, then SIGKILL after 10 s (scaled); reaps PID if it is a child
set -euo pipefail

OSNC_LONG=${OSNC_LONG:-0}
export PYTHONPATH=${BASH_SOURCE[0]%/*}
[[ $PYTHONPATH == /* ]] || PYTHONPATH=$PWD/$PYTHONPATH
if [[ -z ${TMPDIR:-} ]]; then
	TMPDIR=$(mktemp -d -t osnc-test.XXXXXX)
	export TMPDIR
	osnc_own_tmpdir=$TMPDIR
fi

skip() {
	printf '%s\n' "$*"
	exit 77
}

fail() {
	printf 'FAIL: %s\n' "$*" >&2
	exit 1
}

expect() {
	[[ $2 == "$3" ]] || fail "$1: expected '$2', got '$3'"
}

osnc_exits=()

at_exit() {
	local line
	printf -v line '%q ' "$@"
	osnc_exits+=("$line")
}

osnc_leave() {
	local status=$? i
	trap - EXIT
	set +e
	for ((i = ${#osnc_exits[@]} - 1; i >= 0; i--)); do
		eval "${osnc_exits[i]}"
	done
	[[ -z ${osnc_own_tmpdir:-} ]] || rm -rf -- "$osnc_own_tmpdir"
	exit "$status"
}
trap osnc_leave EXIT
trap 'printf "%s:%s: status %s of: %s\n" "$0" "$LINENO" "$?" "$BASH_COMMAND" >&2' ERR
trap 'exit 143' TERM
trap 'exit 130' INT

wait_for() {
	local until=$((${EPOCHREALTIME/[.,]/} + $1 * ${OSNC_TIME_SCALE:-1} * 1000000))
	shift
	until "$@"; do
		((${EPOCHREALTIME/[.,]/} < until)) || return 1
		if [[ -p /run/osnc/wait && -w /run/osnc/wait ]]; then
			# In a VM, frequent attempts and sleep(1) would take the emulated CPU from the awaited process.
			read -r -t 0.3 _ <>/run/osnc/wait || true
		else
			sleep 0.05
		fi
	done
}

build_targets() {
	[[ ${OSNC_BUILT:-} == 1 ]] || make -s "$@"
}

# programs_strip FILE...: strips the compiled programs among the files, and skips scripts and links
programs_strip() {
	local file
	for file; do
		[[ -L $file ]] && continue
		cmp -s -n 4 "$file" <(printf '\177ELF') || continue
		strip "$file"
	done
}

free_port() {
	python3 -B -c 'from osnc.ports import port_allocate; print(port_allocate())'
}

process_has_ended() {
	kill -0 "$1" 2>/dev/null || return 0
	[[ $(ps -o stat= -p "$1" 2>/dev/null) == Z* ]]
}

end_process() {
	kill -TERM "$1" 2>/dev/null || return 0
	wait_for 10 process_has_ended "$1" || kill -KILL "$1" 2>/dev/null || true
	wait "$1" 2>/dev/null || true
}
