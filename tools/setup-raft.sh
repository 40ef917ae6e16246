# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that finds or builds one exact release of libraft. With DEB_HOST_ARCH, as dpkg-architecture
# sets it for a cross-build, the library is that architecture's.
set -euo pipefail

# The rules in porcupined/cluster/raft/ correct the faults of exactly this release. Debian 12's own 0.15 is unsafe.
raft_version=0.22.1
raft_suite=trixie
raft_qualifier=${DEB_HOST_ARCH:+:$DEB_HOST_ARCH}
raft_from_source=0
sources=/run/osnc-setup-sources.list

# raft_installed: succeeds if the installed libraft-dev is that release
raft_installed() {
	[[ $(dpkg-query -W -f '${Version}' "libraft-dev$raft_qualifier" 2>/dev/null) == "$raft_version"-* ]]
}

# raft_version_select: the Debian version of that release in the output of apt-cache madison; fails if there is none
raft_version_select() {
	awk -v release="$raft_version-" '!found && index($3, release) == 1 { print $3; found = 1 } END { exit !found }'
}

# raft_offered: the same for libraft-dev in apt's package lists
raft_offered() {
	apt-cache "${apt[@]:1}" madison "libraft-dev$raft_qualifier" | raft_version_select
}

# backports_enable: adds bookworm-backports, on the mirror that serves bookworm, to the sources of this run only
backports_enable() {
	local mirror own
	[[ $codename == bookworm ]] || return 1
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

# raft_download: the release's source package into raft_work, verified by apt with package lists of its own
raft_download() {
	local mirror version
	local options=(-o "Dir::Etc::sourcelist=$raft_work/sources.list" -o Dir::Etc::sourceparts=-
		-o "Dir::State::lists=$raft_work/lists" -o "Dir::Cache=$raft_work/cache" -o APT::Sandbox::User=root)
	mirror=$(mirror_print) || return 1
	mkdir -p "$raft_work"/{lists/partial,cache/archives/partial}
	echo "deb-src $mirror $raft_suite main" >"$raft_work/sources.list"
	apt-get "${options[@]}" -qq update || return 1
	version=$(apt-cache "${options[@]}" madison raft | raft_version_select) || return 1
	(cd "$raft_work" && apt-get "${options[@]}" -qq --download-only source "raft=$version")
}

# raft_dependencies OPTION...: installs what the source package needs
raft_dependencies() {
	"${apt[@]}" "$@" --no-remove ${DEB_HOST_ARCH:+--host-architecture "$DEB_HOST_ARCH"} build-dep "$raft_work"/raft_*.dsc
}

# raft_source_prepare: gets all that can fail to arrive, while nothing is installed yet
raft_source_prepare() {
	raft_work=$scratch/raft
	raft_from_source=1
	printf 'tools/setup: apt offers no libraft-dev %s; it will be built from the source package of Debian 13\n' "$raft_version"
	raft_download || die "cannot download the source of raft $raft_version, and no other version is safe. Nothing was installed.
Name a mirror that has the source packages of Debian 13 ($raft_suite); outside Debian, first install debian-archive-keyring:

    OSNC_MIRROR='[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] URL' tools/setup ${groups[*]}
"
	raft_dependencies -s >/dev/null ||
		die "apt lacks packages that the build of raft needs; the lines above name them. Nothing was installed"
}

# raft_pin: names the release in 'lacking'. Debian 13 has it in main, Debian 12 in its backports while they exist.
raft_pin() {
	local version
	[[ " ${lacking[*]} " == *' libraft-dev '* ]] || return 0
	if version=$(raft_offered) || { backports_enable && version=$(raft_offered); }; then
		lacking=("${lacking[@]/#libraft-dev/libraft-dev$raft_qualifier=$version}")
		# apt takes a dependency from the backports only when it is named.
		[[ $version != *~bpo* ]] || lacking+=("libraft0$raft_qualifier=$version")
	else
		read -ra lacking <<<"${lacking[*]/#libraft-dev/}"
		raft_source_prepare
	fi
}

# raft_build: builds the packages from Debian 13's source and installs them. Its binaries need a newer C library.
raft_build() (
	cd "$raft_work"
	raft_dependencies -q -y &&
		dpkg-source --extract raft_*.dsc source &&
		(cd source && DEB_BUILD_OPTIONS=nocheck dpkg-buildpackage --build=binary --no-sign \
			${DEB_HOST_ARCH:+--host-arch "$DEB_HOST_ARCH"}) &&
		"${apt[@]}" -o APT::Sandbox::User=root -q -y --no-remove --allow-downgrades install ./libraft0_*.deb ./libraft-dev_*.deb &&
		exit 0
	die "cannot build and install raft $raft_version; the lines above say why"
)
