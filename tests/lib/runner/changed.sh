# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tests/run
# `tests/run changed`: which systems of tests/systems differ from a commit, and which tests are theirs.
set -euo pipefail

SYSTEMS=tests/systems
# One pattern each: the paths of a system, its tests, the tests of all systems, and those of the systems that differ.
declare -A system_paths=() system_tests=()
known_tests=
changed_tests=

systems_read() {
	local system kind patterns
	while read -r system kind patterns; do
		patterns=${patterns// /|}
		case $system:$kind in
		: | \#*) ;;
		*:paths) system_paths[$system]+="|$patterns" ;;
		*:tests)
			system_tests[$system]+="|$patterns"
			known_tests+="|$patterns"
			;;
		*) die "$SYSTEMS: invalid kind '$kind' for $system: use paths or tests" ;;
		esac
	done <"$SYSTEMS"
}

# paths_list COMMIT: committed, staged, edited and untracked ones; both names of a renamed file
paths_list() {
	git diff -z --name-only --no-renames "$1" --
	git ls-files -z --others --exclude-standard
}

# system_owns SYSTEM PATH: a file below tests/ also belongs to the system whose tests match its name
system_owns() {
	local name=${2#tests/}
	[[ $2 != @(${system_paths[$1]:-}) ]] || return 0
	[[ $2 == tests/* ]] || return 1
	# Other files with the name of a shared test, such as tests/vm/runvm, are the shared code itself.
	[[ $1 != shared || $2 == @(*.test|tests/unit/*|tests/fuzz/*) ]] || return 1
	name=${name/#bench\//bench-smoke/}
	name=${name/#fuzz\/corpus\//fuzz/}
	[[ ${name%.test} == @(${system_tests[$1]}) ]]
}

# systems_select [COMMIT]: sets changed_tests
systems_select() {
	local base=$1 path system is_owned
	local -A differing=([rules]=1)
	git rev-parse -q --verify HEAD &>/dev/null || die "'changed' needs a git checkout"
	[[ -n $base ]] || base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
	base=$(git rev-parse -q --verify --short "$base^{commit}") ||
		die "'$1' is not a commit or a part (see tests/run --help)"
	systems_read
	while IFS= read -rd '' path; do
		is_owned=0
		for system in "${!system_tests[@]}"; do
			system_owns "$system" "$path" || continue
			differing[$system]=1
			is_owned=1
		done
		((!is_owned)) || continue
		echo "changed since $base: $path, which no system of $SYSTEMS owns; running every test" >&2
		changed_tests='*'
		return
	done < <(paths_list "$base")
	wait $! || die "cannot list the paths that differ from $base"
	for system in "${!differing[@]}"; do
		changed_tests+="|${system_tests[$system]}"
	done
	echo "changed since $base: running the tests of $(printf '%s\n' "${!differing[@]}" | sort | xargs)" >&2
}

# test_is_affected PART/NAME: a test that the table does not know is affected by every change
declare -A reported=()
test_is_affected() {
	((changed)) || return 0
	[[ $1 != @($changed_tests) ]] || return 0
	[[ $1 != @($known_tests) ]] || return 1
	[[ -v reported[$1] ]] || echo "$1 belongs to no system, so it always runs: add it to $SYSTEMS" >&2
	reported[$1]=1
}
