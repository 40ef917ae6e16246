# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# A program is allowed by the digest of its instructions, which learn lists.

part_run() {
	local digest
	# r1 = map; r0 = 2; exit
	digest=$(printf '\x18\x11\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xb7\0\0\0\2\0\0\0\x95\0\0\0\0\0\0\0' | sha256sum)
	digest=${digest%% *}
	activate 'type unlisted = bytecode;' 'permissive system unlisted : load;'
	expect 'a permitted program' good "$(/run/attempt with-map 20)"
	recorded "verdict:permitted*operation:load,object:bytecode digest=$digest,*program:with_map"
	grep bytecode "$audit" | policyctl learn - >/run/learned.policy
	policyctl load /run/learned.policy >/dev/null 2>&1
	expect 'the same program with another descriptor' good "$(/run/attempt with-map 21)"
	expect 'another program' EPERM "$(/run/attempt program 6)"
	recorded 'verdict:refused*object:bytecode*program:attempt,reason:no_rule'
	policyctl revoke system "bytecode digest=$digest" load
	expect 'a revoked program' EPERM "$(/run/attempt with-map 20)"
	activate ''
	expect 'without a matcher of bytecode' good "$(/run/attempt program 6)"
}
