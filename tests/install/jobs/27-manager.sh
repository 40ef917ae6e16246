# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The SecurityManager of the previous job's JDK, which the installed dvmctl has secured. A stock JDK ignores the option.

# jar_list PERMISSION: the tool's module has only the rights of the policy
jar_list() {
	printf '%s\n' 'grant {' 'permission java.util.PropertyPermission "*", "read";' \
		'permission java.lang.RuntimePermission "*";' "$1" '};' >"$TMPDIR/java.policy"
	/var/lib/jvm-broker/central/jdk/default/bin/java -Xint -Djava.security.policy="$TMPDIR/java.policy" \
		-m jdk.jartool/sun.tools.jar.Main -tf hello.jar 2>&1
}

job_first_boot() {
	local said
	said=$(jar_list '') || true
	[[ $said == *'access denied'*FilePermission*hello.jar* ]] || fail "a read without a grant: $said"
	said=$(jar_list 'permission java.io.FilePermission "hello.jar", "read";') || true
	[[ $said == *Hello.class* ]] || fail "a read with a grant: $said"
}

job_after_reboot() {
	:
}
