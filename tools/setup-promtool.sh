# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that installs promtool. Debian 13 has a package. On Debian 12 it is part of the package
# prometheus, whose installation would enable a server, so only that one program is unpacked.
set -euo pipefail

promtool_unpacked=0

# promtool_divert: on Debian 12, takes the package out of 'lacking'
promtool_divert() {
	[[ " ${lacking[*]} " == *' promtool '* ]] && ((release < 13)) || return 0
	read -ra lacking <<<"${lacking[*]/#promtool/}"
	promtool_unpacked=1
	unpacked+=(prometheus)
}

promtool_unpack() {
	dpkg-deb --fsys-tarfile "$scratch"/prometheus_*.deb | tar -x -C "$scratch" ./usr/bin/promtool
	install -D "$scratch/usr/bin/promtool" /usr/local/bin/promtool
}
