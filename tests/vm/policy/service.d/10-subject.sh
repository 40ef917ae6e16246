# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # variables of service
set -euo pipefail
# The path and the cgroup of this exec decide.

# bound DIRECTORY MOUNT_POINT COMMAND...: runs the command with a private bind mount
bound() {
	# shellcheck disable=SC2016 # for the other shell
	unshare --mount sh -c 'mount --bind "$0" "$1" && shift && exec "$@"' "$@"
}

# inside CGROUP COMMAND...
inside() {
	mkdir -p "/sys/fs/cgroup/$1"
	(echo 0 >"/sys/fs/cgroup/$1/cgroup.procs" && exec "${@:2}")
}

paths_check() {
	mkdir -p /run/s && mount -t tmpfs none /run/s
	mkdir /run/s/{barred,staging,other}
	activate 'domain barred = process exe="/run/s/barred/*" | "/run/s/live/*";'
	cp /run/attempt /run/s/barred/a
	ln /run/s/barred/a /run/s/other/b
	creates good /run/s/other/b
	creates EPERM bound /run/s/barred /run/s/other /run/s/other/a
	recorded 'verdict:refused,subject:process exe=/run/s/barred/a uid=0,'
	creates EPERM /run/s/barred/a
	creates good bound /run/s/other /run/s/barred /run/s/barred/b
	cp /run/attempt /run/s/staging/c
	creates good /run/s/staging/c
	mv /run/s/{staging,live}
	creates EPERM /run/s/live/c
	mv /run/s/{live,retired}
	creates good /run/s/retired/c
}

cgroups_check() {
	local long said
	long=$(printf 'x%.0s' {1..200})
	mountpoint -q /sys/fs/cgroup || mount -t cgroup2 none /sys/fs/cgroup
	# a process that has its label before any policy tests cgroups
	coproc inside machine.slice/box.scope bash -c "kill -CONT $daemon; echo; read -r; kill -CONT $daemon 2>&1"
	exec {box}<&"${COPROC[0]}"
	read -r <&"$box"
	activate 'domain barred = process unit="web.service", process cgroup="/machine.slice/*";'
	echo >&"${COPROC[1]}"
	read -r said <&"$box" || true
	[[ $said == *'Operation not permitted' ]] || fail "a running process kept its label: $said"
	creates good /run/attempt
	creates EPERM inside system.slice/web.service/worker /run/attempt
	recorded 'subject:process exe=/run/attempt uid=0 cgroup=/system.slice/web.service/worker unit=web.service,'
	creates good inside system.slice/other.service/web.service /run/attempt
	creates EPERM inside "machine.slice/$long/$long" /run/attempt
	policyd_stop
	policyd_start build/default/bin/policyd
	creates EPERM inside system.slice/web.service/worker /run/attempt
}

part_run() {
	paths_check
	cgroups_check
}
