# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The tests that install packages take them from one output of `make release`: OSNC_RELEASE, or else one that they share.
set -euo pipefail

release=$(realpath -m "${OSNC_RELEASE:-build/test/release}")

# release_key_create: a key that ends with the test; sets GNUPGHOME and KEY
release_key_create() {
	export GNUPGHOME=$TMPDIR/gnupg KEY=release@example.org
	[[ ! -d $GNUPGHOME ]] || return 0
	mkdir -m 700 "$GNUPGHOME"
	at_exit gpgconf --kill all
	gpg --quiet --batch --passphrase '' --quick-generate-key "$KEY" ed25519 sign never
}

release_commit_print() {
	git get-tar-commit-id < <(xz -dc "$release"/osnc-*.tar.xz)
}

# No package contains a test.
release_is_current() {
	[[ -e $release/SHA256SUMS.asc ]] && git diff --quiet "$(release_commit_print)" HEAD -- ':!tests'
}

# release_provide: afterwards, $release has the files
release_provide() {
	if [[ -n ${OSNC_RELEASE:-} ]]; then
		[[ -e $release/SHA256SUMS.asc ]] || fail "OSNC_RELEASE: $release is not an output of make release"
	else
		mkdir -p "${release%/*}"
		{
			flock 9
			release_is_current || release_build 9>&-
		} 9>"$release.lock"
	fi
	echo "the release in $release is of commit $(release_commit_print)"
}

release_build() {
	tools/setup release
	release_key_create
	env -u COMMIT -u SUITES -u ARCHITECTURES -u PACKAGES make release RELEASE_DIR="$release"
}
