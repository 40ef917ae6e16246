# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tests/run
# `tests/run changed`: which systems of tests/systems differ from a commit, and which tests are theirs.
set -euo pipefail

SYSTEMS=tests/systems
declare -A system_paths=() # one pattern each
declare -A script_systems=() is_edited=() # by path
declare -A differing=([rules]=1)
unowned= # a path that differs and belongs to no system

systems_read() {
	local system patterns row file
	while read -r system patterns; do
		[[ $system == @(|\#*) ]] || system_paths[$system]+="|${patterns// /|}"
	done <"$SYSTEMS"
	for row in "${rows[@]}"; do
		test_locate "${row_test[$row]}"
		script_systems[$file]=${row_systems[$row]%% *}
	done
}

# paths_list COMMIT: committed, staged, edited and untracked ones; both names of a renamed file
paths_list() {
	git diff -z --name-only --no-renames "$1" --
	git ls-files -z --others --exclude-standard
}

# path_note PATH: a test's script belongs to the first system of its row
path_note() {
	local system owners=${script_systems[$1]:-}
	for system in "${!system_paths[@]}"; do
		[[ $1 != @(${system_paths[$system]}) ]] || owners+=" $system"
	done
	[[ -n $owners ]] || unowned=$1
	is_edited[$1]=1
	for system in $owners; do
		differing[$system]=1
	done
}

# systems_select [COMMIT]: sets differing and unowned
systems_select() {
	local base=$1 path
	git rev-parse -q --verify HEAD &>/dev/null || die "'changed' needs a git checkout"
	[[ -n $base ]] || base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
	base=$(git rev-parse -q --verify --short "$base^{commit}") ||
		die "'$1' is not a commit or a part (see tests/run --help)"
	systems_read
	while IFS= read -rd '' path; do
		path_note "$path"
	done < <(paths_list "$base")
	wait $! || die "cannot list the paths that differ from $base"
	if [[ -n $unowned ]]; then
		echo "changed since $base: $unowned, which no system of $SYSTEMS owns; running the tests of all systems" >&2
	else
		echo "changed since $base: running the tests of $(printf '%s\n' "${!differing[@]}" | sort | xargs)" >&2
	fi
}

row_has_changed_system() {
	local system
	for system in ${row_systems[$1]}; do
		[[ ! -v differing[$system] ]] || return 0
	done
	return 1
}

# row_joins_changed ROW: whether it runs although its tier is larger than the default
row_joins_changed() {
	local test=${row_test[$1]} file
	test_locate "$test"
	[[ ! -v is_edited[$file] || ${test_first[$test]} != "$1" ]] || return 0
	[[ " ${row_needs[$1]} " == *' on-change '* ]] && row_has_changed_system "$1"
}

row_is_affected() {
	[[ $changed == 1 && -z $unowned ]] || return 0
	row_has_changed_system "$1"
}
