# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # it shares its variables with tests/install/debian
# The stages of tests/install/debian for the mail packages as users get them: built, downloaded, and for arm64.
set -euo pipefail

# A user's own build of the released source needs no compiler of BPF or Java. Its packages equal those of the release
# byte for byte, although its time, directory, umask and language differ.
stage_deb_mail() {
	local package before after
	rm -rf --one-file-system -- "$work/builder"
	tree_prepare builder
	mkdir "$work/builder/srv/source"
	tar -x -f "$work"/release/osnc-*.tar.xz --strip-components=1 -C "$work/builder/srv/source"
	before=$(tree_run builder 'dpkg-query -W | wc -l')
	tree_run builder '/srv/source/tools/setup deb-mail'
	after=$(tree_run builder 'dpkg-query -W | wc -l')
	expect 'packages that mail does not need' '' \
		"$(tree_run builder 'dpkg-query -W' | grep -E '^(lib)?(clang|llvm|openjdk|linux-headers)' || true)"
	echo "tools/setup deb-mail has installed $((after - before)) packages"
	TIMEFORMAT='make deb-mail has taken %U + %S CPU seconds'
	time tree_run builder 'cd /srv/source && umask 077 && TZ=Asia/Tokyo LANG=C make deb-mail'
	expect 'the packages of make deb-mail' \
		'osnc-doc porcupined porcupined-clamav porcupined-dbgsym porcupined-mta porcupined-webmail' \
		"$(find "$work/builder/srv/source/build/deb" -name '*.deb' -printf '%f\n' | sed 's/_.*//' | sort | xargs)"
	for package in "$work"/builder/srv/source/build/deb/*.deb; do
		cmp "$package" "$work/release/pool/$suite/${package##*/}" || fail "two builds of ${package##*/} differ"
	done
	tree_run builder 'cd /srv/source && install -D -m 644 -t /srv/osnc build/deb/* &&
		echo "deb [trusted=yes] file:/srv/osnc ./" >/etc/apt/sources.list.d/osnc.list && apt-get update &&
		apt-get install --simulate porcupined-webmail && rm /etc/apt/sources.list.d/osnc.list'
	tree_run builder 'cd /srv/source && tools/setup deb && dpkg-checkbuilddeps'
}

stage_lintian() {
	tree_prepare builder
	rm -rf "$work/builder/srv/pool"
	cp -r "$work/release/pool/$suite" "$work/builder/srv/pool"
	tree_run builder 'tools/setup lintian && lintian --allow-root --fail-on error /srv/pool/*.deb'
}

# The VM has no network, so a directory with the dependencies stands for Debian's mirror. Our packages come from the
# VM's own web server.
stage_download() {
	local root=$work/download
	rm -rf --one-file-system -- "$root"
	system_create download mail-server
	mkdir "$root/srv/test"
	cp -rH "$work/release" Documentation/guide/{install,mail}.md "$root/srv/test"
	tree_run download "tools/setup --download /srv/test/other other-mta
		mkdir -p /srv/test/debian/partial
		apt-get -q -y -o Dir::Cache::archives=/srv/test/debian -o APT::Sandbox::User=root --download-only install \
			/srv/test/release/pool/$suite/porcupined_*_amd64.deb
		rm -rf /srv/test/debian/{partial,porcupined*} /var/lib/apt/lists/*
		echo 'deb [trusted=yes] copy:/srv/test/debian ./' >/etc/apt/sources.list
		apt-get clean"
	(cd "$root/srv/test/debian" && apt-ftparchive packages . >Packages)
	echo 'APT::Get::Assume-Yes "true";' >"$root/etc/apt/apt.conf.d/60yes"
	system_boot download tests/install/download/*.sh tests/install/jobs/05-first-steps.sh
}

# No maintainer script can run here, so the packages are only unpacked.
stage_arm64() {
	local root=$work/arm64
	rm -rf --one-file-system -- "$root"
	tools/setup arm64-host
	build_targets -j"$(nproc)" mail
	root_create "$suite" "$root" --variant=extract --architectures=arm64 --aptopt='APT::Architecture "arm64"' \
		--include="porcupined $(group_print arm64-guest)" \
		<<<"deb [signed-by=$release/osnc.gpg] copy:$release $suite main"
	tests/install/arm64 "$root"
}
