# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tools/setup
# The part of tools/setup that finds or installs JDK 25. Debian 13 has a package; Debian 12 has none.
set -euo pipefail

jdk_release=25
jdk_package=openjdk-$jdk_release-jdk-headless
jdk_directory=${OSNC_JVMS:-/usr/lib/jvm}
jdk_from_conda=0

# jdk_installed: succeeds if any vendor's JDK of that release is in the directory where the tests look
jdk_installed() {
	local home
	for home in "$jdk_directory"/*; do
		if [[ -x $home/bin/javac ]] && grep -qsE "^JAVA_VERSION=\"${jdk_release}[.\"]" "$home/release"; then
			return 0
		fi
	done
	return 1
}

# jdk_divert: on Debian 12, takes the package out of 'lacking'
jdk_divert() {
	[[ " ${lacking[*]} " == *" $jdk_package "* ]] && ((release < 13)) || return 0
	read -ra lacking <<<"${lacking[*]/#$jdk_package/}"
	jdk_from_conda=1
}

# jdk_conda_install: conda-forge's build, in an environment of its own beside the other JDKs
jdk_conda_install() {
	local prefix=$jdk_directory/.conda-openjdk-$jdk_release
	micromamba create -q -y --no-rc -p "$prefix" --override-channels -c conda-forge "openjdk=$jdk_release" ||
		die "micromamba cannot install openjdk $jdk_release from conda-forge; the lines above say why"
	ln -sfn "$prefix/lib/jvm" "$jdk_directory/conda-openjdk-$jdk_release"
}
