# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The part of tools/setup that downloads Debian's newest kernel headers for tests/build/newest.test, with the compiler
# and the libraries of their release. apt gets sources, package lists and a package state of its own.
set -euo pipefail

newest_suite=trixie
newest_packages=(linux-headers-cloud-amd64 make binutils bash dash coreutils diffutils findutils grep sed mawk)

# newest_download DIR: leaves exactly the current packages in DIR
newest_download() {
	local dir mirror options file wanted
	local install=(-t "$newest_suite-backports" --no-install-recommends install "${newest_packages[@]}")
	mirror=$(mirror_print) || die 'apt knows no Debian mirror: run apt-get update'
	mkdir -p "$1"/{partial,lists/partial,empty}
	dir=$(realpath "$1")
	: >"$dir/status"
	(
		umask 077 # a mirror's address may hold a password
		printf 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] %s %s main\n' \
			"$mirror" "$newest_suite" "$mirror" "$newest_suite-backports" >"$dir/sources.list"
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

# newest_mbsync_download DIR: the programs that the migration guide's script runs, for tests/lab/migrating-imap.test
newest_mbsync_download() {
	local newest_packages=(isync libsasl2-modules libsasl2-modules-kdexoauth2 curl)
	newest_download "$1"
}
