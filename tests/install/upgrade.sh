# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The last job on a system with the previous release: while all five systems run, apt upgrades it from the
# repository, takes it back and upgrades it again. The upgrade is then finished.

revoked=$(printf '%064d' 7)

data_add() {
	porcupinectl alias add info@example.com anna@example.com
	porcupinectl domain dkim example.com
	echo secret-word | porcupinectl user add dora@example.com
	porcupinectl backup /var/backups/porcupine
	echo 'policy dte; domain kept = code jar="*/hello.jar";' | dvmctl broker publish -
	dvmctl revoke "$revoked"
	printf '%s\n' 'pool4 lan 192.0.2.32/32 2048-4095' 'bib lan tcp 2001:db8:1::2#80 192.0.2.32#2080' >>/etc/nat64.conf
	systemctl reload nat64
	systemctl enable --now nat64-log
	ip netns exec host6 ping -q -c 1 2001:db8:64::198.51.100.2
	wait_for 120 grep -r '2001:db8:1::/64 192.0.2.' /var/lib/nat64-log
	nat64ctl bib list lan | grep icmp | grep -o '192[0-9.]*#[0-9]*' | sed -n 1p >binding
	date -u +%FT%TZ -d '1 second' >binding-time
	# The log answers for a whole second, and only once it has a later line.
	sleep 2
	systemctl restart nat64-log
	policyctl revoke 'extension owner=1000' device install
}

# data_print: what neither the upgrade nor a reboot may change
data_print() {
	porcupinectl alias list | grep -o '[a-z]*@example.com'
	porcupinectl domain dns example.com | grep -o 'p=[^" ]\{40,\}'
	porcupinectl sieve get ben@example.com
	curl -sSk -u ben@example.com:secret-word 'imaps://127.0.0.1/INBOX;UID=1'
	curl -sSk -u ben@example.com:secret-word imaps://127.0.0.1 -X 'STATUS INBOX (UIDVALIDITY UIDNEXT)'
	dvmctl broker published | grep -o "domain kept\|$revoked"
	dvmctl broker enroll | grep -o '"token": *"[^"]*"'
	nat64ctl save | grep '^bib'
	nat64ctl log who-had /var/lib/nat64-log "$(<binding)" "$(<binding-time)" icmp | grep -o 2001:db8:1::/64 | uniq
	grep -m 1 refused1 /var/log/osnc/audit
	cat /var/lib/osnc/audit.key.pub
}

data_check() {
	data_print >data-after
	diff data-before data-after
	policyctl audit verify
}

ports_print() {
	ss -Htln | awk '{ print $4 }' | sort -u
}

# edits_print: the hashes of the access policy, and of the settings files that differ from the installed packages'
edits_print() {
	dpkg --verify porcupined jvm-broker osnc-{nat64,spine,policyd} | awk '$2 == "c" { print $3 }' |
		xargs sha256sum /etc/osnc/access.policy
}

# packages_change VERB ARGUMENT...: runs apt. An edited file must stay, and any other must become that of the package.
packages_change() {
	local unit
	echo "== apt $* (after $SECONDS s)"
	# As an operator who accepts dpkg's default answer for each edited file.
	DEBIAN_FRONTEND=noninteractive apt -q -y -o Dpkg::Options::=--force-confold "$@"
	for unit in porcupined jvm-broker spined policyd nat64-log; do
		[[ -x $(readlink "/proc/$(systemctl show -P MainPID "$unit")/exe") ]] || fail "$unit does not run the new program"
	done
	edits_print | diff edits -
}

# The guide's one command must bring every installed package to the release of the repository.
packages_upgrade() {
	packages_change upgrade
	expect 'the versions of the packages' "$(dpkg-query -W -f '${Version}' osnc-dkms)" \
		"$(dpkg-query -W -f '${source:Package} ${Version}\n' | sed -n 's/^osnc //p' | sort -u)"
}

# upgrade_wait STATE
upgrade_wait() {
	wait_for 300 sh -c "porcupinectl --json upgrade status | grep '\"state\": *\"$1\"'" ||
		fail "the upgrade is not $1: $(porcupinectl upgrade status)"
}

# mail_add NAME: each release must serve the mail of all earlier steps, on both nodes
mail_add() {
	swaks --silent 2 --server 127.0.0.1 --from bob@example.net --to dora@example.com --body "$1"
	echo "$1" >>steps
	steps_check
}

steps_check() {
	local port uid step
	for port in 993 1993; do
		uid=0
		while read -r step; do
			curl -sSk -u dora@example.com:secret-word -o "$TMPDIR/message" "imaps://127.0.0.1:$port/INBOX;UID=$((++uid))"
			grep -q "^$step" "$TMPDIR/message" || fail "port $port lacks the message '$step'"
		done <steps
	done
}

# systems_check NAME: the mail cluster is mixed, until the second node restarts too. The modules stay the previous ones.
systems_check() {
	cluster_wait
	mail_add "$1, mixed"
	second_unit_write
	systemctl daemon-reload
	systemctl restart second
	cluster_wait
	mail_add "$1"
	ports_print | diff ports -
	data_check
	broker_check
	ip netns exec host6 ping -q -c 1 2001:db8:64::198.51.100.2
	systemctl reload porcupined nat64
	spine_check
	! extension_install "$1" 1000 2>"$TMPDIR/refusal" || fail "a revocation has ended: $1"
	grep 'the access policy forbids' "$TMPDIR/refusal" || fail "another refusal: $(<"$TMPDIR/refusal")"
}

job_first_boot() {
	local edited=''
	data_add
	data_print | tee data-before
	ports_print >ports
	edits_print | tee edits
	[[ ! -e jobs/edit.sh ]] || edited='jvm-broker policyd porcupined'
	expect 'edited files' "$edited" "$(sed -En 's,.*/(jvm-broker|policyd|porcupined)\.conf$,\1,p' edits | sort | xargs)"

	packages_upgrade
	systems_check upgraded
	upgrade_wait unfinished
	packages_change install --allow-downgrades /srv/previous/*.deb
	systems_check returned
	packages_upgrade
	systems_check again
	upgrade_wait unfinished
	porcupinectl upgrade finish
	upgrade_wait finished
	mail_add finished
	broker_check
	data_check

	cp dkms/* "/lib/modules/$(uname -r)/updates/dkms"
	cp modules.* "/lib/modules/$(uname -r)"
	spinectl remove spine0 allowed
	policyctl load
	policy_check reloaded
}

job_after_reboot() {
	expect 'the release of the modules' "$(dpkg-query -W -f '${Version}' osnc-dkms | cut -d + -f 1)" \
		"$(sort -u /sys/module/{nat64,spine,osnc_wait}/version)"
	data_check
	upgrade_wait finished
	steps_check
	porcupinectl user remove --purge anna@example.com
	porcupinectl restore /var/backups/porcupine --account=anna@example.com
	mail_check pop3s://127.0.0.1/1 'before the reboot'
	porcupinectl scrub
}
