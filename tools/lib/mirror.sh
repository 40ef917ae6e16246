# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Finds the mirror from which further suites of Debian are downloaded. A company's mirror may have any origin and key.
set -euo pipefail

# mirror_targets FILTER...: one line "DESCRIPTION|URL|FILE:ENTRY" for each of apt's package lists that matches
mirror_targets() {
	# shellcheck disable=SC2016 # fields of apt, not commands
	apt-get indextargets --format '$(DESCRIPTION)|$(REPO_URI)|$(SOURCESENTRY)' 'Identifier: Packages' "$@"
}

# mirror_options FILE ENTRY: the options of that line or stanza that decide whether apt trusts the mirror
mirror_options() {
	if [[ $1 != *.sources ]]; then
		sed -n "$2s/^[^[#]*\[\([^]]*\)\].*/\1/p" "$1" | tr -s '[:blank:]' '\n' | awk '/^(signed-by|trusted)=/'
		return
	fi
	# A key that stands in the stanza itself has no form as an option.
	sed '/^#/d; s/\r$//' "$1" | awk -v RS= -v entry="$2" 'NR == entry' |
		awk -F ':[ \t]*' 'tolower($1) ~ /^(signed-by|trusted)$/ && $2 ~ /^[^-]/ {
			sub(/[ \t]+$/, "", $2); gsub(/[ \t,]+/, ",", $2); print tolower($1) "=" $2 }'
}

# mirror_format: turns the first line of mirror_targets into "[OPTIONS] URL"; fails without a line
mirror_format() {
	local url entry options
	IFS='|' read -r _ url entry || return
	cat >/dev/null
	# Debian's cloud images keep the address in a file, which a chroot lacks.
	[[ $url != mirror+file:* ]] || url=$(url=${url#*:} && awk '/^[a-z]/ { print $1; exit }' "${url%/}")
	options=$(mirror_options "${entry%:*}" "${entry##*:}" | xargs)
	echo "${options:+[$options] }$url"
}

# mirror_print: the mirror as it stands between "deb" and a suite. That is OSNC_MIRROR, or else the source of Debian's
# own archive, or else the source of this system's base packages. Fails if apt knows none.
mirror_print() {
	local list
	if [[ -n ${OSNC_MIRROR:-} ]]; then
		echo "$OSNC_MIRROR"
		return
	fi
	mirror_targets 'Origin: Debian' 'Label: Debian' | mirror_format && return
	# The oldest version is that of the release itself; security updates have an archive of their own.
	list=$(apt-cache madison base-files | sed -n 's/^[^|]*|[^|]*| *\(.* Packages\)$/\1/p' | tail -n 1)
	mirror_targets | awk -F '|' -v list="$list" '$1 == list' | mirror_format
}

# mirror_security_print: the same for Debian's security updates
mirror_security_print() {
	if [[ -n ${OSNC_SECURITY_MIRROR:-} ]]; then
		echo "$OSNC_SECURITY_MIRROR"
		return
	fi
	mirror_targets | awk -F '|' '$1 ~ /-security\/main /' | mirror_format
}
