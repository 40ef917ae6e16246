# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The JVM broker with the shipped configuration and the distribution's default JRE.

broker_check() {
	curl -sSf -o "$TMPDIR/hello.jar" http://localhost:8480/hello.jar
	expect 'output of the fetched JAR' hello "$(java -Xint -jar "$TMPDIR/hello.jar")"
	curl -sSf -o "$TMPDIR/attestation" http://localhost:8480/hello.jar.attestation.p7s
	# The process that unpacks it must start in the unit's sandbox.
	curl -sSf http://localhost:8480/hello.gz.attestation | grep '"verdict": "passed"'
	journalctl -b -u jvm-broker >"$TMPDIR/journal"
	! grep 'JDK image not found' "$TMPDIR/journal" || fail 'the shipped verify.image does not exist'
}

job_first_boot() {
	install -m 644 hello.jar /var/lib/jvm-broker/jars/
	gzip <hello.jar | install -m 644 /dev/stdin /var/lib/jvm-broker/jars/hello.gz
	broker_check
	curl -sSf -o signer.pem http://localhost:8480/dvm-certificate.pem
}

job_after_reboot() {
	broker_check
	curl -sSf http://localhost:8480/dvm-certificate.pem | cmp - signer.pem
}
