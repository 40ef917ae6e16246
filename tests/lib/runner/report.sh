# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tests/run
# Counts and prints the results of tests/run.
set -euo pipefail

DIGEST_FAILURES=3
DIGEST_LINES=6 # of each failure, with its name
# The lines that name a cause, as test.sh, unittest, Python, Check, the sanitizers, the compilers and runvm print them.
CAUSES='^(FAIL|ERROR): |: status [0-9]+ of: |^[A-Za-z_.]*(Error|Exception|Expired): |:[0-9]+:[FE]:'
CAUSES+='|(ERROR|WARNING|SUMMARY): [A-Za-z]+Sanitizer|: (runtime |fatal )?error: |^runvm: (kernel: [A-Z]+: |the )'

passed=0
failed=0
skipped=0
reds=()
skips=()
timings=()            # 'SECONDS CPU-SECONDS NAME' of the jobs that have ended
declare -A ended=()   # name -> status of the jobs that have ended
declare -A blocked=() # failed build -> number of tests that did not run without it

report() {
	local verdict=$1 name=$2 seconds=$3 note=${4:-}
	printf '  %-4s  %-44s %8s s  %s\n' "$verdict" "$name" "$seconds" "$note"
}

# skip_record NAME SECONDS REASON
skip_record() {
	skipped=$((skipped + 1))
	skips+=("$1: $3")
	report skip "$@"
}

# log_digest LOG COUNT: prints COUNT lines in their order: the first causes, for up to half, and the last lines
log_digest() {
	[[ -f $1 ]] || return 0
	tr -d '\0\r' <"$1" | awk -v count="$2" -v causes="$CAUSES" '
		!/[[:alnum:]]/ { next }
		{ last[++lines % count] = substr($0, 1, 200) }
		2 * found < count && $0 ~ causes { cause[++found] = last[lines % count]; at[found] = lines }
		END {
			# A cause among the last lines needs no line of its own.
			for (early = found; early && at[early] > lines - count + early - 1; early--)
				continue
			for (i = 1; i <= early; i++)
				print cause[i]
			for (i = lines - count + early + 1; i <= lines; i++)
				if (i > 0)
					print last[i % count]
		}'
}

# failure_record NAME SECONDS REASON [LOG]
failure_record() {
	local cause
	failed=$((failed + 1))
	reds+=("$1: $3")
	cause=$(log_digest "${4:-}" 1)
	report FAIL "$1" "$2" "$3${cause:+; $cause}${4:+; $4}"
}

# result_record NAME [NOTE]: counts and reports one that has ended
result_record() {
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
			skip_record "$name" "$seconds" "$why"
			return
		fi
		why='skipped without a reason'
		;;
	124 | 137) why="over its limit of $limit s, or killed" ;;
	left) why='left processes running' ;;
	none) why='its result was lost' ;;
	*) why="exit status $status" ;;
	esac
	failure_record "$name" "$seconds" "$why" "$log"
}

# digest_print: the first failures again, short enough for a CI service that shows only the last 25 lines
digest_print() {
	local red
	for red in "${reds[@]:0:DIGEST_FAILURES}"; do
		printf 'in short: %s\n' "$red"
		log_digest "$LOGS/${red%%: *}.log" $((DIGEST_LINES - 1)) | awk '{ print "        | " $0 }'
	done
	((failed <= DIGEST_FAILURES)) || printf 'and %d more failure(s)\n' $((failed - DIGEST_FAILURES))
}

# others_print: the tests that this run has left out. They are neither passed nor skipped.
others_print() {
	local row name
	local -A left=([quick]=0 [full]=0 [release]=0)
	for row in "${rows[@]}"; do
		name=${row_tier[$row]%%-*}
		[[ -v is_selected[$row] ]] || left[$name]=$((${left[$name]} + 1))
	done
	printf "not selected: %d tests of 'tests/run', %d more of 'tests/run full', %d more of 'tests/run release'\n" \
		"${left[quick]}" "${left[full]}" "${left[release]}"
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
	for red in "${!blocked[@]}"; do
		printf 'not run: %d test(s) that need %s\n' "${blocked[$red]}" "$red"
	done
	digest_print
	others_print
	printf '%s\n' "${timings[@]}" | awk -v all="$1" '{ cpu += $2 } END { printf "%d s, %d s of CPU\n", all, cpu }'
	printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
}
