# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# The last job on a system with the previous release: apt upgrades it while all five systems run.

revoked=$(printf '%064d' 7)

settings_edit() {
	echo 'quota: { default = "7G"; };' >>/etc/porcupine/porcupined.conf
	echo 'cache: { size = "3G"; };' >>/etc/jvm-broker/jvm-broker.conf
	echo 'audit: { every = 17; };' >>/etc/osnc/policyd.conf
	printf '%s\n' 'pool4 lan 192.0.2.32/32 2048-4095' 'bib lan tcp 2001:db8:1::2#80 192.0.2.32#2080' >>/etc/nat64.conf
	systemctl restart porcupined jvm-broker policyd
	systemctl reload nat64
	cluster_wait
}

data_add() {
	porcupinectl alias add info@example.com anna@example.com
	porcupinectl domain dkim example.com
	porcupinectl backup /var/backups/porcupine
	echo 'policy dte; domain kept = code jar="*/hello.jar";' | dvmctl broker publish -
	dvmctl revoke "$revoked"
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

packages_upgrade() {
	local unit
	# As an operator who accepts dpkg's default answer for each edited file.
	DEBIAN_FRONTEND=noninteractive apt-get -q -y -o Dpkg::Options::=--force-confold install ./*.deb
	cp dkms/* "/lib/modules/$(uname -r)/updates/dkms"
	cp modules.* "/lib/modules/$(uname -r)"
	for unit in porcupined jvm-broker spined policyd nat64-log; do
		[[ -x $(readlink "/proc/$(systemctl show -P MainPID "$unit")/exe") ]] || fail "$unit does not run the new program"
	done
}

job_first_boot() {
	settings_edit
	data_add
	data_print | tee data-before
	ports_print >ports
	sha256sum /etc/{porcupine,jvm-broker,osnc}/*.conf /etc/nat64.conf /etc/osnc/access.policy >settings

	echo "== apt (after $SECONDS s)"
	packages_upgrade
	sha256sum --check settings

	# Until the reboot, the second mail node and the modules are those of the previous release.
	cluster_wait
	ports_print | diff ports -
	data_check
	broker_check
	ip netns exec host6 ping -q -c 1 2001:db8:64::198.51.100.2
	systemctl reload porcupined nat64
	spine_check
	spinectl remove spine0 allowed
	! extension_install allowed 1000 || fail 'the upgrade ends a revocation'
	policyctl load
	policy_check upgraded
}

job_after_reboot() {
	expect 'the release of the modules' "$(dpkg-query -W -f '${Version}' osnc-dkms)" \
		"$(sort -u /sys/module/{nat64,spine,osnc_wait}/version)"
	data_check
	porcupinectl user remove --purge anna@example.com
	porcupinectl restore /var/backups/porcupine --account=anna@example.com
	mail_check pop3s://127.0.0.1/1 'before the reboot'
	porcupinectl scrub
}
