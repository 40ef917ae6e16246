# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that unpacks OpenLDAP's server. Its package would create a database and enable a service.
set -euo pipefail

slapd_root=/usr/local/lib/osnc-slapd
slapd_unpacked=0

slapd_present() {
	[[ -x $slapd_root/usr/sbin/slapd ]]
}

# slapd_divert: its libraries are installed in its place
slapd_divert() {
	[[ " ${lacking[*]} " == *' slapd '* ]] || return 0
	lacking=("${lacking[@]/#slapd/libltdl7}" libwrap0)
	slapd_unpacked=1
	unpacked+=(slapd)
}

slapd_unpack() {
	dpkg-deb -x "$scratch"/slapd_*.deb "$slapd_root"
}
