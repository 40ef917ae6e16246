# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The installation guide's "Packages" on a system without a compiler. apt refuses a release whose files were changed.

# commands_print PAGE HEADING: the first block of commands in that section
commands_print() {
	sed -n "/^## $2\$/,/^\`\`\`\$/p" "$1" | sed '1,/^```sh$/d; $d'
}

guide_follow() {
	commands_print install.md Packages | sed 's,URL,http://127.0.0.1:8000,' >"$TMPDIR/commands"
	(cd "$TMPDIR" && umask 027 && DEBIAN_FRONTEND=noninteractive bash -ex "$TMPDIR/commands")
}

# change_check FILE ERROR COMMAND...: with one byte of FILE changed, COMMAND fails with that error
change_check() {
	cp "$1" "$TMPDIR/original"
	printf X | dd of="$1" bs=1 seek=200 conv=notrunc status=none
	! cmp -s "$1" "$TMPDIR/original" || fail "$1 is unchanged"
	! "${@:3}" >"$TMPDIR/log" 2>&1 || fail "apt accepts a changed $1"
	grep -E "$2" "$TMPDIR/log" || fail "another error: $(<"$TMPDIR/log")"
	[[ ! -e /usr/sbin/porcupined ]] || fail 'porcupined is installed'
	cp "$TMPDIR/original" "$1"
}

server_start() {
	systemd-run --quiet --unit=release python3 -m http.server --bind 127.0.0.1 --directory "$PWD/release" 8000
	wait_for 300 curl -fso /dev/null http://127.0.0.1:8000/SHA256SUMS
}

job_first_boot() {
	local suite
	suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
	expect 'the repository in both guides' "$(commands_print install.md Packages | sed '$d')" \
		"$(commands_print mail.md Installation)"
	server_start
	change_check "release/dists/$suite/InRelease" 'BADSIG|is not signed' guide_follow
	change_check "release/pool/$suite"/porcupined_*_amd64.deb 'Hash Sum mismatch' guide_follow
	guide_follow 2>&1 | tee "$TMPDIR/log"
	! grep 'holds port' "$TMPDIR/log" || fail 'a warning without another mail server'
	systemctl is-active porcupined
	expect 'the version' "deb$(sed 's/\..*//' /etc/debian_version)" "$(dpkg-query -W -f '${Version}' porcupined | sed 's/.*+//')"
	expect 'compilers' '' "$(find /usr/bin -regex '.*/\(.*-\)?\(cc\|gcc\|clang\|cpp\|make\)\(-[0-9]+\)?')"
}

job_after_reboot() {
	systemctl is-active porcupined
	server_start
}
