# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Creates clean Debian systems from this machine's mirror.
set -euo pipefail

# shellcheck source=tools/lib/mirror.sh
. tools/lib/mirror.sh

# group_print GROUP: the packages that tools/setup lists for a root
group_print() {
	tools/setup --list | sed -n "s/#.*//; s/^$1 //p" | xargs
}

# root_create SUITE TARGET OPTION...: mmdebstrap with this machine's proxy. Standard input has further lines of sources.
root_create() {
	local suite=$1 target=$2 mirror sources keyring keys=()
	shift 2
	if ! mirror=$(mirror_print); then
		echo 'apt knows no mirror of Debian: run apt-get update, or set OSNC_MIRROR' >&2
		return 1
	fi
	sources=$(echo "deb $mirror $suite main" && cat)
	# The apt inside the root needs a company's key, too. Debian's own has another name in each release.
	sources=$(sed -E 's,(/debian-archive-keyring)\.pgp,\1.gpg,' <<<"$sources")
	for keyring in $(sed -n 's/.*signed-by=\([^] ]*\).*/\1/p' <<<"$sources" | tr , '\n' | sort -u); do
		[[ $keyring == /* && $keyring != */debian-archive-keyring.gpg ]] || continue
		keys+=("--setup-hook=mkdir -p \"\$1${keyring%/*}\"" "--setup-hook=upload $keyring $keyring")
	done
	mmdebstrap --aptopt="$(apt-config dump | grep -E '^(APT::Architecture |Acquire::(https?::Proxy|Check-))')" \
		"${keys[@]}" "$@" "$suite" "$target" - <<<"$sources"
}
