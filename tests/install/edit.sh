# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# A job before upgrade.sh: edits the daemons' settings files. An edit must outlast the upgrade.

# The mail job purges the first node's file after the reboot.
quota_check() {
	porcupinectl --socket /run/second/control cluster settings | grep -E '^quota\.default +file +7G' ||
		fail 'the edited quota does not apply'
}

job_first_boot() {
	echo 'quota.default = "7G";' | tee -a /etc/{porcupine,second}/porcupined.conf
	echo 'cache.size = "3G";' >>/etc/jvm-broker/jvm-broker.conf
	sed -i '/^audit: {/a every = 17;' /etc/osnc/policyd.conf
	systemctl restart porcupined second jvm-broker policyd
	cluster_wait
	quota_check
}

job_after_reboot() {
	quota_check
}
