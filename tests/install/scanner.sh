# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # it shares its variables with tests/install/debian
# The stages of tests/install/debian for the virus scanner.
set -euo pipefail

# The container has no network, so apt's cache holds all that the guide installs.
stage_scanner_system() {
	local root=$work/scanner
	tree_prepare scanner
	echo 'APT::Get::Assume-Yes "true"; APT::Keep-Downloaded-Packages "true";' >"$root/etc/apt/apt.conf.d/60yes"
	tree_run scanner 'tools/setup bare-server'
	repository_add scanner
	tree_run scanner 'apt-get -q install swaks
		apt-get -q --download-only install porcupined-clamav'
	rm -rf "${root:?}"/srv/osnc/*
	rm -f "$root/etc/hostname"
}

stage_scanner() {
	PYTHONPATH=tests/lib unshare --net --mount /usr/bin/python3 -B tests/install/scanner_guide.py "$work/scanner"
}
