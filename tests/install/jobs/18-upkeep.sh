# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The mail cluster's own work inside the unit's sandbox: the search index, the repair of damage, jobs and problems.

erik=(curl -sSk -u erik@example.com:secret-word)

# A search has the index built once it finds 256 KiB without one.
message_send() {
	echo secret-word | porcupinectl user add erik@example.com
	{
		echo needle
		head -c 300000 /dev/urandom | base64
	} >erik.txt
	swaks --silent 2 --server 127.0.0.1 --from bob@example.net --to erik@example.com --body @erik.txt
}

# metric_await NAME: waits until it is not 0
metric_await() {
	wait_for 300 sh -c "sleep 1; porcupinectl metrics | grep '^$1 [1-9]'" || fail "$1 stays 0: $(porcupinectl jobs)"
}

index_check() {
	"${erik[@]}" imaps://127.0.0.1/INBOX -X 'SEARCH BODY needle' | grep '^\* SEARCH 1' || fail 'the search finds nothing'
	metric_await porcupined_search_index_bytes
}

message_check() {
	"${erik[@]}" -o "$TMPDIR/message" 'imaps://127.0.0.1/INBOX;UID=1'
	grep -F "$(sed -n 2p erik.txt)" "$TMPDIR/message" || fail 'the message is not intact'
}

# Changes a byte of the message, which is the largest record, on the first node. The second has the intact copy.
damage_check() {
	python3 -B - /var/lib/porcupine/store/log/*.seg <<-'END'
		import os, sys
		from osnc.damage import Segment, content_damage
		length, offset, path = max((r.length, r.offset, path) for path in sys.argv[1:] for r in Segment(path).records)
		assert length > 300000, f"the largest record has only {length} bytes"
		content_damage("flip", os.open(path, os.O_RDWR | os.O_SYNC), offset + length // 2)
	END
	porcupinectl scrub || (($? == 4))
	metric_await porcupined_store_repaired_total
	wait_for 300 sh -c 'sleep 1; porcupinectl problems | grep damage-repaired' || fail "$(porcupinectl problems)"
	grep -F 'kind="damage-repaired"' /usr/share/osnc/porcupine-alerts.yml || fail 'the problem has no alert rule'
}

job_first_boot() {
	message_send
	index_check
	damage_check
	message_check
	porcupinectl jobs | tee "$TMPDIR/jobs"
	! grep -E 'not permitted|Permission denied|Read-only|family not supported' "$TMPDIR/jobs" ||
		fail 'the sandbox stops a job'
}

job_after_reboot() {
	index_check
	message_check
}
