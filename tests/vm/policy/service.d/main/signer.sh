# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# A signer's module is allowed as soon as it is installed, before depmod has indexed it.

# As at the first build by DKMS, neither the certificate nor the directory exists when the policy is loaded.
part_run() {
	local directory sign=(/usr/lib/linux-kbuild-*/scripts/sign-file) hash
	directory=/lib/modules/$(uname -r)/updates/local
	activate 'type own = module signer="/run/signer.der"; type rest = module;' 'allow system own : *;' 2>/dev/null
	openssl req -x509 -nodes -subj /CN=builder -newkey rsa:1024 -keyout /run/signer.key -outform DER -out /run/signer.der 2>/dev/null
	strip --strip-debug -o /run/unsigned.ko "$modules/osnc_counter.ko"
	for hash in sha256 sha512; do
		"${sign[-1]}" $hash /run/signer.key /run/signer.der /run/unsigned.ko /run/$hash.ko
		! insmod /run/$hash.ko 2>/dev/null || fail 'a module that is not installed was loaded'
		install -D /run/$hash.ko "$directory/osnc_counter.ko"
		wait_for 30 insmod "$directory/osnc_counter.ko" 2>/dev/null || fail "the build with $hash is refused"
		rmmod osnc_counter
	done
	activate ''
}
