#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Turns new mount and UTS namespaces into a host on which OSNC is installed, and keeps them alive.
#
# usage: host.sh SITE-DIRECTORY NAME DOMAIN
set -euo pipefail
cd "$1"
own=/run/site/$2

# bind SOURCE TARGET OWNER
bind() {
	mkdir -p "$1" "$2"
	chown -R "$3:" "$1"
	mount --bind "$1" "$2"
}

echo "$2.$3" >/proc/sys/kernel/hostname
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/site
mount --no-canonicalize --bind . /run/site
mount -t overlay -o lowerdir=/run/site/prefix/usr:/usr overlay /usr
for top in /etc /var/lib; do
	mkdir -p /run/layers$top/{upper,work}
	mount -t overlay -o "lowerdir=$top,upperdir=/run/layers$top/upper,workdir=/run/layers$top/work" overlay $top
done
cp -r --remove-destination "$own/etc/." /etc

case $2 in
node*) service=porcupine ;;
services) service=jvm-broker ;;
*) service= ;;
esac
if [[ $service ]]; then
	systemd-sysusers "$service.conf"
	bind "$own/etc/$service" "/etc/$service" root
	bind "$own/state" "/var/lib/$service" "$service"
	bind "$own/run" "/run/$service" "$service"
fi
echo ready
exec sleep infinity
