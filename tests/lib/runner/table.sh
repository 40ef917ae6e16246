# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034,SC2004 # it shares its variables and associative arrays with tests/run
# Reads tests/table and the tests' headers, and writes measured costs back. tests/check/table validates the table.
set -euo pipefail

TABLE=tests/table
KERNELS='6.1|6.12|debug'
declare -A RANKS=([quick]=1 [full]=2 [release]=3)

# A row's name is its test followed by the words of its variant, as in vm/policy-6.1.
rows=()
declare -A row_test=() row_variant=() row_tier=() row_cost=() row_systems=() row_needs=()
declare -A test_needs=() # those of all its rows
declare -A header=()

# row_define TEST VARIANT TIER COST SYSTEMS NEEDS: sets name. An existing row stays as it is.
row_define() {
	name=$1${2:+-${2// /-}}
	[[ ! -v row_test[$name] ]] || return 0
	row_test[$name]=$1
	row_variant[$name]=$2
	row_tier[$name]=$3
	row_cost[$name]=$4
	row_systems[$name]=$5
	row_needs[$name]=$6
	test_needs[$1]+=" $6"
}

# row_derive ROW TEST VARIANT: defines a run that the table does not list, and sets name
row_derive() {
	row_define "$2" "$3" "${row_tier[$1]}" "${row_cost[$1]}" "${row_systems[$1]}" "${row_needs[$1]}"
}

table_read() {
	local test variant tier cost systems needs name line=0
	while IFS=$' \t\r' read -r test variant tier cost systems needs || [[ -n $test ]]; do
		line=$((line + 1))
		test=${test#$'\xef\xbb\xbf'}
		[[ $test != @(|\#*|budget) ]] || continue
		[[ $test == ?*/?* && -v part_limit[${test%%/*}] ]] || die "$TABLE:$line: '$test' is not PART/NAME"
		[[ $tier == @(quick|full|release-?*) ]] || die "$TABLE:$line: invalid tier '$tier': use quick, full or release-NAME"
		variant=${variant#-}
		row_define "$test" "${variant//,/ }" "$tier" "${cost#\~}" "${systems//,/ }" "${needs//[,$'\r']/ }"
		rows+=("$name")
	done <"$TABLE"
}

# test_locate TEST: sets file to its script. The unit tests in C, the corpora and the fuzzers have none.
test_locate() {
	case $1 in
	check/*) file=tests/$1 ;;
	bench-smoke/*) file=tests/bench/${1#*/}.test ;;
	*) file=tests/$1.test ;;
	esac
}

# header_read FILE: the lines '# test: KEY VALUE' near its top
header_read() {
	local line lines
	header=()
	[[ -f $1 ]] || return 0
	mapfile -t -n 20 lines <"$1"
	for line in "${lines[@]}"; do
		[[ $line == '# test: '* ]] || continue
		line=${line#'# test: '}
		header[${line%% *}]=${line#* }
	done
}

tiers_print() {
	local name
	printf '%-28s %5s %12s\n' tier tests 'CPU minutes'
	for name in "${rows[@]}"; do
		echo "${RANKS[${row_tier[$name]%%-*}]} ${row_tier[$name]} ${row_cost[$name]}"
	done | LC_ALL=C awk '
		{ rank[$2] = $1; count[$2]++; cost[$2] += $3 }
		END { for (tier in count) printf "%d%-28s %5d %12.1f\n", rank[tier], tier, count[tier], cost[tier] / 60 }' |
		LC_ALL=C sort | cut -c 2-
}

# costs_record: a measured cost that is within a tenth of the table's leaves its row alone, so that the diff stays small
costs_record() {
	local timing
	for timing in "${timings[@]}"; do
		[[ ${ended[${timing##* }]} != 0 ]] || echo "${timing%#*}"
	done | LC_ALL=C awk -v scale="$cost_scale" '
		!is_table { measured[$3] = $2 * scale; next }
		{ name = $2 == "-" ? $1 : $1 "-" $2; gsub(/,/, "-", name) }
		!(name in measured) { print; next }
		{ cost = measured[name]; margin = cost / 10 + 0.1 }
		$4 !~ /^~/ && $4 - cost <= margin && cost - $4 <= margin { print; next }
		{
			cost = sprintf(cost < 9.95 ? "%.1f" : "%.0f", cost)
			printf "%-36s %-14s %-24s %6s  %s%s\n", $1, $2, $3, cost, $5, ($6 == "" ? "" : "  " $6)
		}' - is_table=1 "$TABLE" >"$LOGS/table"
	cp "$LOGS/table" "$TABLE"
}
