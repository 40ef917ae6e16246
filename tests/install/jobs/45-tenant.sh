# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
# A SPINE tenant without privileges, on the device of the previous job. udev and the unit's sandbox both meet /dev/spine.

alice=(setpriv --reuid alice --regid alice --init-groups)

# Index masking depends on the installed libbpf. The array has 5 entries, so its mask is 7.
masking_check() {
	local id
	"${alice[@]}" spinectl install spine0 /srv/test/sections.bpf.o --match 'udp port 5001'
	ip netns exec friend bash -c 'echo >/dev/udp/203.0.113.1/5001'
	wait_for 120 sh -c 'spinectl stats spine0 sections | grep "passed 1"' || fail 'the extension saw no packet'
	expect 'the sum of the variables' '4 4321' "$("${alice[@]}" spinectl map get spine0 sections sums 4)"
	id=$(spinectl show spine0 sections | sed -n '2s/.*program=\([0-9]*\).*/\1/p')
	bpftool prog dump xlated id "$id" | grep '&= 7' || fail "a tenant's array has no index mask"
	"${alice[@]}" spinectl remove spine0 sections
}

tenant_check() {
	"${alice[@]}" sh -c ': <>/dev/spine'
	"${alice[@]}" spinectl install spine0 /usr/lib/spine/counter.bpf.o --name own --match 'udp port 5001'
	"${alice[@]}" spinectl replace spine0 own /usr/lib/spine/counter.bpf.o
	spinectl show spine0 own | grep 'udp port 5001' || fail 'replace resets the options'
	ip netns exec friend bash -c 'echo >/dev/udp/203.0.113.1/5001'
	wait_for 120 sh -c 'spinectl stats spine0 own | grep "passed 1"' || fail 'the extension saw no packet'
	"${alice[@]}" spinectl remove spine0 own
}

# The unit has a mount namespace of its own, and must pin again where the next spined looks.
pins_check() {
	rm -r /sys/fs/bpf/spine
	wait_for 120 compgen -G '/sys/fs/bpf/spine/[0-9]*' || fail "the link has no new pin: $(spinectl status)"
	systemctl restart spined
	spinectl stats --prometheus | grep -x 'spine_bypasses_total 0' || fail "$(spinectl status)"
}

job_first_boot() {
	groupadd --system spine
	useradd --uid 1000 --user-group --groups spine alice
	echo 'control: { group = "spine"; };' >>/etc/osnc/spined.conf
	systemctl restart spined
	tenant_check
	masking_check
	pins_check
}

job_after_reboot() {
	tenant_check
}
