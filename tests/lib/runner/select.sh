# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034,SC2004 # it shares its variables and associative arrays with tests/run
# Chooses the rows of tests/table that the arguments of tests/run ask for.
set -euo pipefail

selected=()
declare -A is_selected=()
declare -A matched=()    # the arguments that have found a test, as PART/ARGUMENT
declare -A test_first=() # the first row of each test

# row_is_in_tier ROW DEFAULT-TIER
row_is_in_tier() {
	local own=${row_tier[$1]} wanted=${tier:-$2}
	if [[ $wanted == release-* ]]; then
		[[ $own == "$wanted" ]]
	elif ((rest)); then
		[[ ${own%%-*} == "$wanted" ]]
	else
		((${RANKS[${own%%-*}]} <= ${RANKS[$wanted]}))
	fi
}

# row_matches ROW ARGUMENT: without a tier, a test's name selects at least its first row
row_matches() {
	local test=${row_test[$1]} word=${2%.test}
	word=${test%%/*}/${word#"${test%%/*}"/}
	# shellcheck disable=SC2053 # a pattern
	[[ $1 == "$word" || $test == $word ]] || return 1
	if [[ -z $tier ]]; then
		[[ $1 != "$word" ]] || return 0
		[[ $test != "$word" || ${test_first[$test]} != "$1" ]] || return 0
	fi
	row_is_in_tier "$1" full
}

row_is_wanted() {
	local part=${1%%/*} word words is_named=0
	: "${test_first[${row_test[$1]}]:=$1}"
	if [[ -n ${arguments[$part]:-} ]]; then
		read -ra words <<<"${arguments[$part]}"
		for word in "${words[@]}"; do
			row_matches "$1" "$word" || continue
			matched[$part/$word]=1
			is_named=1
		done
		((is_named)) && row_is_affected "$1"
	elif ((!changed)); then
		row_is_in_tier "$1" quick
	elif [[ -z $tier && ${row_tier[$1]} == release-* ]]; then
		row_joins_changed "$1"
	else
		row_is_in_tier "$1" full && row_is_affected "$1"
	fi
}

selection_add() {
	# With full counts, a row and its variant `long` are the same run.
	local key=$1
	((!long)) || key=${1%-long}
	[[ -v is_selected[$key] ]] || selected+=("$1")
	is_selected[$key]=1
	is_selected[$1]=1
}

# row_select ROW: the kernels of the command line replace the row's own
row_select() {
	local variant=${row_variant[$1]} kernel name
	local own=${variant%% *}
	if [[ ${#kernels[@]} == 0 || $own != @($KERNELS) ]]; then
		selection_add "$1"
		return
	fi
	for kernel in "${kernels[@]}"; do
		row_derive "$1" "${row_test[$1]}" "$kernel${variant#"$own"}"
		selection_add "$name"
	done
}

# scenarios_select ROW: its test runs other tests in one VM. With full counts, or if named, each also gets its own VM.
scenarios_select() {
	local scenario name is_whole=0
	! row_is_wanted "$1" || is_whole=1
	((!is_whole)) || row_select "$1"
	for scenario in ${header[includes]}; do
		row_derive "$1" "vm/$scenario" "${row_variant[$1]}"
		if row_is_wanted "$name" && ((!is_whole)); then
			row_select "$name"
		elif ((is_whole && long)); then
			row_select "$name"
		fi
	done
}

rows_select() {
	local row part word words
	for row in "${rows[@]}"; do
		part=${row%%/*}
		[[ ${#arguments[@]} == 0 || -v arguments[$part] ]] || continue
		header=()
		[[ $part != vm ]] || header_read "tests/${row_test[$row]}.test"
		if [[ -v header[includes] ]]; then
			scenarios_select "$row"
		elif row_is_wanted "$row"; then
			row_select "$row"
		fi
	done
	for part in "${!arguments[@]}"; do
		read -ra words <<<"${arguments[$part]}"
		for word in "${words[@]}"; do
			[[ -z ${matched[$part/$word]:-} ]] || continue
			die "part $part has no test '$word' in the tier ${tier:-full} (see $TABLE, where a new test needs a row)"
		done
	done
}
