# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that installs the translator's companions: radvd, the IPFIX collector of nfdump, and Kea.
set -euo pipefail

radvd_oldest=1:2.20 # the first with PREF64; Debian 12 has it in its backports
nfdump_unpacked=0
kea_unpacked=0

# radvd_offered: the newest version in apt's package lists; fails if it is too old
radvd_offered() {
	local version
	version=$(apt-cache "${apt[@]:1}" madison radvd | awk '{ print $3 }' | sort -V | tail -n 1)
	dpkg --compare-versions "$version" ge "$radvd_oldest" && echo "$version"
}

# radvd_pin: names that version in 'lacking'
radvd_pin() {
	local version
	[[ " ${lacking[*]} " == *' radvd '* ]] || return 0
	if version=$(radvd_offered) || { backports_enable && version=$(radvd_offered); }; then
		lacking=("${lacking[@]/#radvd/radvd=$version}")
	else
		echo "tools/setup: apt offers no radvd ${radvd_oldest#*:}; the test nat64-guide will fail with an older one" >&2
	fi
}

# nfdump_divert: the package would enable a listening service, so its libraries are installed in its place
nfdump_divert() {
	[[ " ${lacking[*]} " == *' nfdump '* ]] || return 0
	lacking=("${lacking[@]/#nfdump/libbz2-1.0}")
	nfdump_unpacked=1
	unpacked+=(nfdump)
}

nfdump_unpack() {
	local program
	dpkg-deb -x "$scratch"/nfdump_*.deb /usr/local/lib/osnc-nfdump
	for program in nfcapd nfdump; do
		# shellcheck disable=SC2016 # expanded by the wrapper
		printf '#!/bin/sh\nroot=/usr/local/lib/osnc-nfdump/usr\nLD_LIBRARY_PATH=$root/lib/%s exec $root/bin/%s "$@"\n' \
			"$(uname -m)-linux-gnu" "$program" >"/usr/local/bin/$program"
		chmod 755 "/usr/local/bin/$program"
	done
}

# kea_divert: this package would enable a service, too
kea_divert() {
	[[ " ${lacking[*]} " == *' kea-dhcp6-server '* ]] || return 0
	lacking=("${lacking[@]/#kea-dhcp6-server/kea-common}")
	kea_unpacked=1
	unpacked+=(kea-dhcp6-server)
}

kea_unpack() {
	dpkg-deb -x "$scratch"/kea-dhcp6-server_*.deb "$scratch/kea"
	install -t /usr/local/bin "$scratch/kea/usr/sbin/kea-dhcp6"
}
