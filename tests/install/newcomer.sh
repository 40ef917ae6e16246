# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # it shares its variables with tests/install/debian
# The stages of tests/install/debian that follow the mail guide from its first line to its last.
set -euo pipefail

# A system that can only boot. It has no network, so a directory with the dependencies stands for Debian's mirror.
stage_newcomer_system() {
	local root=$work/newcomer mirrored=$work/newcomer-mirror
	rm -rf --one-file-system -- "$root" "$mirrored"
	tree_prepare newcomer
	mkdir -p "$root"/srv/{packages,mirror/partial}
	cp "$work/release/pool/$suite"/porcupined{_*_amd64,-webmail_*,-clamav_*}.deb "$root/srv/packages"
	tree_run newcomer 'tools/setup bare-server
		apt-get -q -y -o Dir::Cache::archives=/srv/mirror -o APT::Sandbox::User=root --download-only install \
			swaks /srv/packages/*.deb
		apt-get clean'
	mv "$root/srv/mirror" "$mirrored"
	rm -rf "$mirrored"/{partial,porcupined*} "${root:?}"/{srv/*,var/lib/apt/lists/*,etc/{hostname,apt/apt.conf.d/50host}}
	(cd "$mirrored" && apt-ftparchive packages . >Packages && apt-ftparchive release . >../Release && mv ../Release .)
	echo 'deb [trusted=yes] http://download.example.net/debian ./' >"$root/etc/apt/sources.list"
	echo 'APT::Get::Assume-Yes "true";' >"$root/etc/apt/apt.conf.d/60yes"
}

stage_newcomer() {
	PYTHONPATH=tests/lib unshare --net --mount /usr/bin/python3 -B tests/install/newcomer_guide.py \
		"$work"/{newcomer,release,newcomer-mirror}
}
