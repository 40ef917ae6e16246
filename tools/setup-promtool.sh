# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that installs promtool. Debian 13 has a package. On Debian 12 it is part of the package
# prometheus, whose installation would enable a server, so only that one program is unpacked.
set -euo pipefail

promtool_unpacked=0

# promtool_divert: on Debian 12, takes the package out of 'lacking'
promtool_divert() {
	[[ " ${lacking[*]} " == *' promtool '* ]] && ((${release:-12} < 13)) || return 0
	read -ra lacking <<<"${lacking[*]/#promtool/}"
	promtool_unpacked=1
}

promtool_unpack() {
	local directory
	directory=$(mktemp -d)
	(cd "$directory" && "${apt[@]}" -q -o APT::Sandbox::User=root download prometheus) ||
		die 'cannot download the package prometheus; the lines above say why'
	dpkg-deb --fsys-tarfile "$directory"/prometheus_*.deb | tar -x -C "$directory" ./usr/bin/promtool
	install -D "$directory/usr/bin/promtool" /usr/local/bin/promtool
	rm -rf -- "$directory"
}
