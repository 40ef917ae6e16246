# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Shows how far a verbose command has come, in place of its output.
set -euo pipefail

PROGRESS_TAIL_LINES=40

# progress_show LABEL PATTERN TOTAL: rewrites one line on a terminal; elsewhere it prints a line for each tenth
progress_show() {
	local line count=0 percent shown=0
	while IFS= read -r line; do
		[[ $line =~ $2 ]] || continue
		((count < $3)) || continue
		count=$((count + 1))
		percent=$((100 * count / $3))
		if [[ -t 1 ]]; then
			printf '\r%s: %d%%' "$1" "$percent"
		elif ((percent / 10 > shown / 10)); then
			printf '%s: %d%%\n' "$1" "$percent"
		fi
		shown=$percent
	done
	[[ ! -t 1 || $count == 0 ]] || echo
}

# progress_run LABEL PATTERN TOTAL COMMAND...: COMMAND prints TOTAL lines that match PATTERN. If it fails, the last of
# its other lines are printed, and its whole output is kept.
progress_run() {
	local log
	log=$(mktemp -t osnc-progress.XXXXXX) || return
	if LC_ALL=C "${@:4}" 2>&1 </dev/null | tee "$log" | progress_show "${@:1:3}"; then
		rm -f -- "$log"
		return
	fi
	sed -E "/$2/d" "$log" | tail -n "$PROGRESS_TAIL_LINES" >&2
	echo "The whole output is in $log" >&2
	return 1
}
