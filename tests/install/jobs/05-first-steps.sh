# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The first steps of the installed mail guide, on the node that the package has started.

job_first_boot() {
	OSNC_TIME_SCALE=4 python3 -B - <<-'END'
		from osnc import first_steps, guide
		first_steps.steps_follow(guide.Host("/run", prefix=()), "/usr/share/doc/osnc/guide/mail.md")
	END
	# This DNS server has no signatures. Any other cause would be the sandbox, or a missing trust anchor.
	journal_has porcupined 'without DANE.*removes DNSSEC signatures'
}

# The authority and the DNS server are gone.
job_after_reboot() {
	wait_for 300 curl -fs --connect-to ::127.0.0.1: https://mta-sts.example.org/.well-known/mta-sts.txt ||
		fail "no policy with a valid certificate: $(porcupinectl certificate list)"
	curl -fsS http://127.0.0.1/.well-known/acme-challenge/token | grep '^token\.' || fail 'no answer to a challenge'
}
