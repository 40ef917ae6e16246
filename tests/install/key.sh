# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail

# release_key_create: a key that ends with the test; sets GNUPGHOME and KEY
release_key_create() {
	export GNUPGHOME=$TMPDIR/gnupg KEY=release@example.org
	mkdir -m 700 "$GNUPGHOME"
	at_exit gpgconf --kill all
	gpg --quiet --batch --passphrase '' --quick-generate-key "$KEY" ed25519 sign never
}
