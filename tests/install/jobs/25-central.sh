# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# Central control: a client of a group gets JDK, policy and JAR from the broker, which runs a JVM in its sandbox.

client_run() {
	dvm-run --broker http://localhost:8480 --site staging.json --cache /var/cache/client --landlock files -- -Xint -jar hello.jar
}

job_first_boot() {
	mv jdk /var/lib/jvm-broker/central/jdk/default
	systemctl reload jvm-broker
	wait_for 600 sh -c 'sleep 2; dvmctl broker jdks | grep default'
	dvmctl broker enroll --group staging >staging.json
	echo 'policy dte; domain hello = code jar="*/hello.jar";' | dvmctl broker publish --group staging -
	expect "the client's output" hello "$(client_run)"
	wait_for 600 journal_has jvm-broker 'class-data archive'
	journal_has jvm-broker 'built a class-data archive'

	ip address add 10.25.0.1/32 dev lo
	expect 'status for another network' 401 "$(curl -sS -o /dev/null -w '%{http_code}' http://10.25.0.1:8480/hello.jar)"
}

job_after_reboot() {
	expect "the client's output" hello "$(client_run)"
	dvmctl broker library hello | grep hello.jar || fail 'the broker does not list the client'
	dvmctl revoke "$(sha256sum <hello.jar | cut -c1-64)"
	! client_run 2>"$TMPDIR/refusal" || fail 'a revoked JAR runs'
	grep revoked "$TMPDIR/refusal" || fail "$(<"$TMPDIR/refusal")"
}
