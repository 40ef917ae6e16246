# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Part of the scenario "device": configuration files of version 2. Starts and ends without instances and devices.
set -euo pipefail

cat >/run/devices.conf <<'END'
version 2
instance lab pool6=2001:db8:64::/96 hooks=0
device own0 prefix=2001:db8:65::/96 lowest-ipv6-mtu=1400 mtu=1400
eamt lab 192.0.2.8/32 2001:db8:1::2/128
eamt own0 192.0.2.9/32 2001:db8:1::9/128
device nat0 instance=lab
address own0 192.0.0.1/32
address own0 2001:db8:7::1/64
route nat0 192.0.2.8/32
route own0 192.0.2.9/32
route nat0 2001:db8:64::/96
END

file_is_active() {
	expect "$1" "$(sort /run/devices.conf)" "$(ctl save --devices | sort)"
}

# file_refused WORDS LINE...: the file that would replace all of the above
file_refused() {
	printf '%s\n' "${@:2}" >/run/refused.conf
	refused "$1" load /run/refused.conf
}

ctl load /run/devices.conf
both_ways
file_is_active 'after a load'
links=$(ip -n nat -oneline link show type nat64 | cut -d: -f1,2)
ctl save | sed 's/$/\r/; s/^device/DEVICE/; 1s/^/\xef\xbb\xbf# saved\n/' | ctl load -
printf '%s\n' 'instance lab pool6=2001:db8:64::/96 hooks=0' 'eamt lab 192.0.2.8 2001:db8:1::2' | ctl load -
expect 'devices after reloads' "$links" "$(ip -n nat -oneline link show type nat64 | cut -d: -f1,2)"

new='device new0 prefix=2001:db8:66::/96'
file_refused ':1: version 3 is not supported' 'version 3'
file_refused ':2: version must be the first' 'instance lab' 'version 2'
file_refused ":1: device needs 'version 2'" "$new"
file_refused ':3: line 2 declares the device new0 already' 'version 2' "$new" "$new"
file_refused ':3: n4 exists and is not a nat64 device' 'version 2' "$new" 'device n4 prefix=2001:db8:67::/96'
file_refused ":3: no earlier line declares the instance 'lab'" 'version 2' "$new" 'device nat0 instance=lab'
file_refused ':2: nat0 uses the instance lab; remove it first' 'version 2' 'device nat0 prefix=2001:db8:67::/96'
file_refused ':3: 198.51.100.0/24 has another route' 'version 2' "$new" 'route new0 198.51.100.0/24'
file_refused ':3: 192.0.2.1/24 has bits set' 'version 2' "$new" 'route new0 192.0.2.1/24'
file_refused ":2: invalid setting 'mut=1400'" 'version 2' "$new mut=1400"
file_refused ':3: ff02::1 is not a unicast address' 'version 2' "$new" 'address new0 ff02::1'
file_refused ':4: line 3 assigns 192.0.0.1/29 already' 'version 2' "$new" 'address new0 '192.0.0.1{,/29}
file_is_active 'after the refused files'

# The routes of a device outlast its only IPv4 address.
sed -i '/^address own0 192/d' /run/devices.conf
ctl load /run/devices.conf
file_is_active 'after removing an address'

# A route moves and another goes; one that was added by hand stays, and is saved.
ip -n nat route add 192.0.2.64/26 dev own0
sed -i '/route own0/d; s/^route nat0 192/route own0 192/; s/ mtu=1400//' /run/devices.conf
ctl load /run/devices.conf
echo 'route own0 192.0.2.64/26' >>/run/devices.conf
file_is_active 'after a change'

ctl unload /dev/null
expect 'devices after unloading version 1' 2 "$(ctl device list | wc -l)"
ctl unload /run/devices.conf
expect 'after unloading version 2' 'version 2' "$(ctl save --devices)"
echo "version 2 files: ok"
