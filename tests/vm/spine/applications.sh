# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For scenarios of the SPINE applications, inside a VM that was started with the options of tests/vm/spine/display.
# shellcheck source=tests/lib/test.sh
. tests/lib/test.sh

# product_install MODULE.ko: to the places of `make install`
product_install() {
	local plugin
	# in place of depmod, which takes half a minute under emulation
	mkdir -p /run/modprobe.d /run/gstreamer
	echo "install spine insmod $PWD/$1" >/run/modprobe.d/osnc.conf
	ln -s "$PWD"/build/default/bin/{spined,spinectl,spine-app,policyd,policyctl} /usr/sbin
	ln -s "$PWD/build/bpf/bpf/ext" /usr/lib/spine
	mountpoint -q /sys/fs/bpf || mount -t bpf bpf /sys/fs/bpf
	# scanning all of GStreamer's plugins would take a minute
	for plugin in coreelements videotestsrc rtp udp; do
		ln -s /usr/lib/x86_64-linux-gnu/gstreamer-1.0/libgst$plugin.so /run/gstreamer
	done
	export GST_PLUGIN_SYSTEM_PATH=/run/gstreamer GST_REGISTRY_FORK=no ORC_CODE=backup
}

# The network of the guide: wire0 here, wire1 in the namespace friend.
network_create() {
	ip netns add friend
	ip link add wire0 address 02:00:00:00:00:01 type veth peer name wire1 address 02:00:00:00:00:02 netns friend
	ip address add 192.0.2.1/24 dev wire0
	ip link set wire0 up
	ip -n friend address add 192.0.2.2/24 dev wire1
	ip -n friend link set wire1 up
}

spined_start() {
	spined 2>spined.log &
	wait_for 120 spinectl status >/dev/null 2>&1 || fail "spined does not answer: $(<spined.log)"
}

display_find() {
	grep -l '^0x03' /sys/bus/pci/devices/*/class | cut -d / -f 6
}

# app_start ARGUMENT...: sets app to the process; its output goes to $app.out and $app.log
app_start() {
	(exec spine-app "$@" >"$BASHPID.out" 2>"$BASHPID.log") &
	app=$!
	until grep -qs ready "$app.log"; do
		kill -0 "$app" 2>/dev/null || fail "spine-app $*: $(<"$app.log")"
		sleep 0.05
	done
}

app_stop() {
	kill "$app"
	wait "$app"
}
