# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that finds or builds one exact release of libraft.
set -euo pipefail

# The rules in porcupined/cluster/raft/ correct the faults of exactly this release. Debian 12's own 0.15 is unsafe.
raft_version=0.22.1
raft_suite=trixie
raft_from_source=0
sources=/run/osnc-setup-sources.list

# raft_installed: succeeds if the installed libraft-dev is that release
raft_installed() {
	[[ $(dpkg-query -W -f '${Version}' libraft-dev 2>/dev/null) == "$raft_version"-* ]]
}

# raft_version_select: the Debian version of that release in the output of apt-cache madison; fails if there is none
raft_version_select() {
	awk -v release="$raft_version-" '!found && index($3, release) == 1 { print $3; found = 1 } END { exit !found }'
}

# raft_offered: the same for libraft-dev in apt's package lists
raft_offered() {
	apt-cache "${apt[@]:1}" madison libraft-dev | raft_version_select
}

# mirror_print: the mirror that serves the installed release; fails if apt knows none
mirror_print() {
	# shellcheck disable=SC2016 # a field of apt, not a command
	apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p | grep .
}

# backports_enable: adds bookworm-backports, on the mirror that serves bookworm, to the sources of this run only
backports_enable() {
	local mirror own
	mirror=$(mirror_print) || return 1
	eval "$(apt-config shell own Dir::Etc::sourcelist/f)"
	(
		umask 077 # a mirror's address may hold a password
		{
			[[ ! -f $own ]] || cat -- "$own"
			printf '\ndeb %s bookworm-backports main\n' "$mirror"
		} >"$sources"
	)
	apt+=(-o "Dir::Etc::sourcelist=$sources")
	"${apt[@]}" -qq update || true
}

# raft_pin: names the release in 'lacking'. Debian 13 has it in main, Debian 12 in its backports while they exist.
raft_pin() {
	local version
	[[ " ${lacking[*]} " == *' libraft-dev '* ]] || return 0
	if version=$(raft_offered) || { ((${release:-12} == 12)) && backports_enable && version=$(raft_offered); }; then
		lacking=("${lacking[@]/#libraft-dev/libraft-dev=$version}")
		# apt takes a dependency from the backports only when it is named.
		[[ $version != *~bpo* ]] || lacking+=("libraft0=$version")
	else
		read -ra lacking <<<"${lacking[*]/#libraft-dev/}"
		raft_from_source=1
	fi
}

# raft_download DIR: the release's source package, verified by apt with package lists of its own
raft_download() {
	local mirror version
	local options=(-o "Dir::Etc::sourcelist=$1/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::lists=$1/lists"
		-o "Dir::Cache=$1/cache" -o APT::Sandbox::User=root)
	mirror=$(mirror_print) || return 1
	mkdir -p "$1"/{lists/partial,cache/archives/partial}
	echo "deb-src $mirror $raft_suite main" >"$1/sources.list"
	apt-get "${options[@]}" -q update || return 1
	version=$(apt-cache "${options[@]}" madison raft | raft_version_select) || return 1
	(cd "$1" && apt-get "${options[@]}" -q --download-only source "raft=$version")
}

# raft_build: builds the packages from Debian 13's source and installs them. Its binaries need a newer C library.
raft_build() (
	work=$(mktemp -d -t osnc-raft.XXXXXX)
	trap 'rm -rf -- "$work"' EXIT
	cd "$work"
	printf 'tools/setup: apt offers no libraft-dev %s; building the source package of Debian %s\n' "$raft_version" "$raft_suite"
	raft_download "$work" || die "cannot download raft $raft_version from Debian $raft_suite, and no other version is safe"
	"${apt[@]}" -q -y --no-remove build-dep ./raft_*.dsc &&
		dpkg-source --extract raft_*.dsc source &&
		(cd source && DEB_BUILD_OPTIONS=nocheck dpkg-buildpackage --build=binary --no-sign) &&
		"${apt[@]}" -o APT::Sandbox::User=root -q -y --no-remove --allow-downgrades install ./libraft0_*.deb ./libraft-dev_*.deb &&
		exit 0
	die "cannot build and install raft $raft_version; the lines above say why"
)
