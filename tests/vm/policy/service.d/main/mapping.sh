# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
# Denying control on policyd covers mmap(2) of its maps, and of no others.

part_run() {
	activate '' 'deny any daemon : control;'
	expect 'a writable matrix' EPERM "$(/run/attempt write-pin /sys/fs/bpf/osnc/map_vectors)"
	recorded 'verdict:refused*operation:control,object:domain name=manager*reason:denied'
	expect 'a readable matrix' good "$(/run/attempt read-pin /sys/fs/bpf/osnc/map_vectors)"
	bpftool map create /sys/fs/bpf/own name own type array key 4 value 4 entries 1 flags 1024 # BPF_F_MMAPABLE
	expect 'another map' good "$(/run/attempt write-pin /sys/fs/bpf/own)"
	activate ''
	expect 'with control' good "$(/run/attempt write-pin /sys/fs/bpf/osnc/map_vectors)"
}
