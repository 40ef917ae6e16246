# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The part of tools/setup that downloads Debian's newest kernel headers, compiler and libraries for
# tests/build/newest.test. apt gets sources, package lists and a package state of its own.
set -euo pipefail

newest_suite=trixie
newest_tools=(make binutils bash dash coreutils diffutils findutils grep sed mawk)

# suites_download DIR 'SUITE...' PACKAGE...: leaves exactly the current packages in DIR, by preference the last suite's
suites_download() {
	local dir mirror options suite file wanted
	local install=(-t "${2##* }" --no-install-recommends install "${@:3}")
	mirror=$(mirror_print) || die 'apt knows no Debian mirror: run apt-get update'
	mkdir -p "$1"/{partial,lists/partial,empty}
	dir=$(realpath "$1")
	: >"$dir/status"
	(
		umask 077 # a mirror's address may hold a password
		for suite in $2; do
			echo "deb $mirror $suite main"
		done >"$dir/sources.list"
	)
	options=(-o "Dir::Etc::sourcelist=$dir/sources.list" -o "Dir::Etc::sourceparts=$dir/empty"
		-o "Dir::State::status=$dir/status" -o "Dir::State::lists=$dir/lists" -o "Dir::Cache=$dir"
		-o Debug::NoLocking=true -o APT::Sandbox::User=root -o Acquire::Languages=none)
	apt-get "${options[@]}" -q --error-on=any update
	apt-get "${options[@]}" -o "Dir::Cache::archives=$dir" -q -y --download-only "${install[@]}"
	wanted=$(apt-get "${options[@]}" -o "Dir::Cache::archives=$dir/empty" -qq --print-uris "${install[@]}")
	for file in "$dir"/*.deb; do
		[[ $wanted == *" ${file##*/} "* ]] || rm -- "$file"
	done
}

# newest_download DIR: the kernel headers, with the compiler and the libraries of their release
newest_download() {
	suites_download "$1" "$newest_suite $newest_suite-backports" linux-headers-cloud-amd64 "${newest_tools[@]}"
}

# compiler_download DIR: gcc, and the headers of every library of the programs
compiler_download() {
	local libraries
	read -ra libraries <<<"$(members build bpf | grep -e '-dev$' | xargs)"
	suites_download "$1" sid gcc "${libraries[@]}" "${newest_tools[@]}"
}
