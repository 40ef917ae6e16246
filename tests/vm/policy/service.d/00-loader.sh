# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2154 # variables of service
set -euo pipefail
# Loaders that opened their module before the first policy, as udev's workers do at boot, are not refused.
# Loaded modules that a policy would refuse are reported.

part_before_policy() {
	strip --strip-debug -o /run/counter.ko "$modules/osnc_counter.ko"
	mkfifo /run/loader.{go,said}
	exec {loader_go}<>/run/loader.go {loader_said}<>/run/loader.said
	# init_module(2), which cannot wait for a label
	perl -e '$| = 1; open(my $file, "<", "/run/counter.ko") or die; read($file, my $image, 1 << 24); my $none = "";
		print "opened\n"; <STDIN>;
		print syscall(175, $image, length($image), $none) ? "$!\n" : "loaded\n"' <&"$loader_go" >&"$loader_said" &
	read -r <&"$loader_said"
	first_definitions='type modules = module;'
	first_rules='allow system modules : *;'
}

part_run() {
	local said
	echo >&"$loader_go"
	read -r said <&"$loader_said"
	expect 'a load that began before the policy' loaded "$said"
	activate 'type listed = module name=osnc_wait signed=no; type stock = module signed=yes;' 'allow system listed, stock : *;'
	recorded 'event:preloaded,object:module name=osnc_counter signed=no'
	said=$(policyctl status | grep '^loaded modules')
	[[ $said == *' osnc_counter'* && $said != *osnc_wait* ]] || fail "$said"
	rmmod osnc_counter
}
