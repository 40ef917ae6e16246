# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# A program is allowed by the digest of its instructions, which learn lists.

# tests/vm/policy/signed has the programs that are signed.
keyrings_check() {
	local said warning
	tests/vm/policy/keyrings.py
	cp /run/learned.policy /run/keyrings.policy
	sed -i 's/type unlisted/type site = bytecode keyring=good|open|empty|nested|foreign|missing; &/' /run/keyrings.policy
	echo 'allow system site : load;' >>/run/keyrings.policy
	said=$(policyctl load /run/keyrings.policy 2>&1)
	for warning in 'open.*accepts any key' 'empty.*is empty' 'nested.*another keyring' 'foreign.*belong to root' 'missing.*not found'; do
		grep -q "keyring=$warning" <<<"$said" || fail "no warning $warning: $said"
	done
	[[ $said != *keyring=good* ]] || fail "a restricted keyring is refused: $said"
	[[ $(uname -r) != 6.* || $said == *'no program counts as signed on this kernel'* ]] || fail "an old kernel: $said"
	expect 'an unsigned program' EPERM "$(/run/attempt program 6)"
	recorded 'verdict:refused*object:bytecode digest=* signed=no,'
}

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
	keyrings_check
	activate ''
	expect 'without a matcher of bytecode' good "$(/run/attempt program 6)"
}
