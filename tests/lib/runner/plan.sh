# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2034 # it shares its variables with tests/run
# Turns the selection of tests/run into jobs: the tests, and the builds that they need.
#
# Jobs that write the same files form a lane, in which they run one after another. The lanes are `make` (user space),
# `modules`, `fetch` and `mutate`. Tests call make too, so they wait for the whole lane `make`.
set -euo pipefail

DEBUG_TESTS='@(nat64|spine|policy)*' # whose modules are what a debug kernel is to watch
FUZZ_SECONDS=${OSNC_FUZZ_SECONDS:-0} # 0: a fixed number of inputs
FUZZ_SECONDS_LONG=${OSNC_FUZZ_SECONDS:-120}
BUILD_LIMIT=1800
# In the long run these download packages. Every other test gets a network namespace.
ONLINE_TESTS='install/*|lab/@(active-directory|chroot|filtering-guide|migrating-guide)'
ONLINE_TESTS+='|conform/@(jvm-full|jvm-roundtrip|rewrite-jars|sieve)|vm/nat64-arm64'
ONLINE_TESTS+='|interop/@(api-typescript|sign-on-glewlwyd*)'

planned=()                # the names of the jobs
declare -A job_command=() # quoted for eval
declare -A job_limit=()   # seconds
declare -A job_needs=()   # jobs that must have passed
declare -A job_after=()   # jobs that must have ended if they are planned; @LANE is the last job of a lane
declare -A job_lane=() job_is_build=() job_is_online=() lane_last=()

# Attributes of the next job. The functions below override them with local variables.
needs='' after=@make lane='' kernel='' slower=1 environment=()
declare -A header=()

# header_read FILE: the lines '# test: KEY VALUE' near its top
header_read() {
	local line lines pattern='^[^[:alnum:]]*test: ([a-z-]+)[[:space:]]*(.*)$'
	header=()
	mapfile -t -n 20 lines <"$1"
	for line in "${lines[@]}"; do
		[[ $line =~ $pattern ]] || continue
		header[${BASH_REMATCH[1]}]=${BASH_REMATCH[2]}
	done
}

# wanted PART TEST [ALIAS]: does the selection hold TEST? Every selector that matches is remembered.
declare -A matched=()
wanted() {
	local word words any=0 found=0 name=${3:-$2}
	read -ra words <<<"${arguments[$1]:-}"
	for word in "${words[@]}"; do
		[[ $1 != vm || ! " ${KERNELS[*]} " == *" $word "* ]] || continue
		any=1
		# shellcheck disable=SC2053 # a pattern
		if [[ $name == ${word%.test} || $1/$name == "${word%.test}" ]]; then
			matched[$1/$word]=1
			found=1
		fi
	done
	((found || !any)) && test_is_affected "$1/$2"
}

# One pattern for the tests of tests/extended. The name of a VM's test ends with its kernel.
extended_tests="@($(awk '/^[^# ]/ { printf "|%s", $1 }' tests/extended))?(-6.1|-6.12)"

# part_has_names PART: whether an argument selects some of its tests
part_has_names() {
	local word words
	read -ra words <<<"${arguments[$1]:-}"
	for word in "${words[@]}"; do
		[[ $1 == vm && " ${KERNELS[*]} " == *" $word "* ]] || return 0
	done
	return 1
}

# extended_skip PART NAME: skips the test if it is an extended one that nothing has asked for
extended_skip() {
	((!long && !changed)) || return 1
	# shellcheck disable=SC2053 # a pattern
	[[ $1/$2 == $extended_tests ]] || return 1
	! part_has_names "$1" || return 1
	((list)) || skip_record "$1/$2" 0.00 'in tests/extended: name it, or use changed or long'
}

# job_add NAME LIMIT COMMAND...
job_add() {
	local name=$1
	planned+=("$name")
	job_limit[$name]=$(($2 * slower * OSNC_TIME_SCALE))
	shift 2
	((${#environment[@]} == 0)) || set -- env "${environment[@]}" "$@"
	job_command[$name]=${*@Q}
	job_needs[$name]=$needs
	job_after[$name]=$after
	[[ -n $lane ]] || return 0
	job_lane[$name]=$lane
	job_after[$name]+=" ${lane_last[$lane]:-}"
	lane_last[$lane]=$name
}

# build_add LANE NAME LIMIT COMMAND...: adds the build once, and adds it to the caller's needs
build_add() {
	local lane=$1 after='' slower=1 environment=()
	shift
	if ((!list)) && [[ ! -v job_command[$1] ]]; then
		needs='' job_add "$@"
		job_is_build[$1]=1
		job_is_online[$1]=1
	fi
	needs+=" $1"
}

# make_add NAME ARGUMENT...
make_add() {
	build_add make "make/$1" "$BUILD_LIMIT" make -j"$jobs" "${@:2}"
}

# modules_add KERNEL: the builds that a VM needs
modules_add() {
	make_add vm-programs vm-programs
	[[ $1 != debug ]] || build_add modules make/debug-kernel 7200 tests/vm/debug/build "$jobs"
	build_add modules "make/modules-$1" "$BUILD_LIMIT" make -j"$jobs" modules "KERNEL=$1"
	after+=' @modules'
}

# builds_add PART TEST: the programs, and what several tests would otherwise build at once
builds_add() {
	[[ $1/$2 != @(check/*|build/modules|install/*) ]] || return 0
	make_add programs test-programs
	case $1/$2 in
	compat/kernel | compat/version) modules_add 6.12 ;;
	conform/nat64*) make_add conform-nat64 SAN=1 conform-nat64 ;;
	conform/text) make_add conform-text build/default/conform/text_driver ;;
	conform/*) make_add conform-jvm conform-jvm ;;
	interop/*)
		if [[ $2 == *-san* || ${OSNC_VARIANT:-} == san ]]; then
			make_add interop-san SAN=1 build/san/bin/{porcupined,porcupinectl,jvm-broker,dvmctl}
		fi
		[[ $2 != stress* ]] || make_add interop-tsan TSAN=1 build/tsan/bin/{porcupined,porcupinectl}
		((long && EUID == 0)) || return 0
		# The tests have no network, and the long ones need Postfix, Dovecot, Roundcube and the milters.
		build_add fetch fetch/peers 600 tests/bench/peers fetch build/bench/peers
		build_add fetch fetch/webmail 600 tests/interop/roundcube.test fetch
		build_add fetch fetch/milters 600 tests/lib/milter-peer fetch
		build_add fetch fetch/resolved 600 tests/lib/group-fetch resolved build/test/resolved
		build_add fetch fetch/fail2ban 600 tests/lib/group-fetch fail2ban build/test/fail2ban
		;;
	lab/filtering-guide) after+=' @fetch' ;;
	bench-smoke/spine) after+=' @modules' ;;
	esac
}

# test_add NAME LIMIT COMMAND...: NAME is PART/TEST
test_add() {
	local name=$1 round run after=$after
	shift
	if ((list)); then
		echo "$name"
		return
	fi
	for ((round = 1; round <= repeat; round++)); do
		run=$name
		((repeat == 1)) || run+="#$round"
		job_add "$run" "$@"
		[[ $long == 0 || $name != @($ONLINE_TESTS) ]] || job_is_online[$run]=1
		after=$run # a test never runs beside itself
	done
}

# file_add PART NAME LIMIT FILE: a test whose header has been read
file_add() {
	local part=$1 name=$2 limit=${header[limit]:-$3} file=$4 needs=$needs after=$after
	if ((!list && !long)) && [[ ${header[only]:-} == long* ]]; then
		skip_record "$part/$name" 0.00 'only in tests/run long'
		return
	fi
	! extended_skip "$part" "$name" || return 0
	limit=${limit%% *}
	((!long)) || limit=${header[long-limit]:-$((limit * 10))}
	builds_add "$part" "$name"
	[[ -z $kernel ]] || modules_add "$kernel"
	test_add "$part/$name" "${limit%% *}" "$file"
}

# file_is_executable PART NAME FILE: if not, the test fails
file_is_executable() {
	[[ ! -x $3 ]] || return 0
	((list)) || failure_record "$1/$2" 0.00 "not executable: chmod +x $3"
	return 1
}

# topologies_add PART NAME LIMIT FILE: NAME on the first topology, or in the long run NAME-TOPOLOGY on each
topologies_add() {
	local topologies topology environment is_wanted=0
	read -ra topologies <<<"${header[topologies]}"
	! wanted "$1" "$2" || is_wanted=1
	for topology in "${topologies[@]}"; do
		environment=("OSNC_TOPOLOGY=$topology")
		if ((is_wanted && !long)) && [[ $topology == "${topologies[0]}" ]]; then
			matched[$1/$2-$topology]=1
			file_is_executable "$1" "$2" "$4" || return 0
			file_add "$@"
		elif ((is_wanted && long)) || topology_is_named "$1" "$2-$topology"; then
			file_is_executable "$1" "$2" "$4" || return 0
			file_add "$1" "$2-$topology" "$3" "$4"
		fi
	done
}

# topology_is_named PART NAME-TOPOLOGY: only the exact name selects one topology; a pattern would catch it by accident
topology_is_named() {
	[[ " ${arguments[$1]:-} " == *" $2 "* ]] && wanted "$1" "${2%-*}" "$2"
}

# files_plan PART LIMIT DIRECTORY
files_plan() {
	local file name
	for file in "$3"/*.test; do
		[[ -e $file ]] || continue
		name=${file##*/} && name=${name%.test}
		header_read "$file"
		if [[ -v header[topologies] ]]; then
			topologies_add "$1" "$name" "$2" "$file"
		elif wanted "$1" "$name" && file_is_executable "$1" "$name" "$file"; then
			file_add "$1" "$name" "$2" "$file"
		fi
	done
}

# made VARIANT LIST: a list variable of the Makefile, as the variant has it
made() {
	make -s --no-print-directory "$1" "print-$2"
}

check_plan() {
	local rule name after
	for rule in tests/check/*; do
		name=${rule##*/}
		[[ -f $rule && -x $rule && $name != mutate ]] || continue
		wanted check "$name" || continue
		after=
		[[ $name != @(lint|purity) ]] || after=@make # only these call make
		header_read "$rule"
		file_add check "$name" "$1" "$rule"
	done
}

build_plan() {
	local file name
	if wanted build gcc; then
		lane=make after='' test_add build/gcc $((2 * $1)) make -j"$jobs" CC=gcc test-programs
	fi
	for file in tests/build/*.test; do
		name=${file##*/} && name=${name%.test}
		if ! wanted build "$name" || ! file_is_executable build "$name" "$file"; then
			continue
		fi
		header_read "$file"
		if [[ $name == modules ]]; then
			# It reads the output of the first build of the modules, and needs no program.
			lane=modules after='' file_add build "$name" "$1" "$file"
			continue
		fi
		# These rules write to the directories that install.test copies.
		after='@make check/lint check/purity' file_add build "$name" "$1" "$file"
	done
}

unit_plan() {
	local unit all units=() needs=''
	all=$(made SAN=1 UNITS)
	for unit in $all; do
		if wanted unit "${unit##*/}" && ! extended_skip unit "${unit##*/}"; then
			units+=("$unit")
		fi
	done
	files_plan unit "$1" tests/unit
	((${#units[@]})) || return 0
	make_add units SAN=1 "${units[@]}"
	for unit in "${units[@]}"; do
		test_add "unit/${unit##*/}" $((long ? $1 * 10 : $1)) "$unit"
	done
}

fuzz_plan() {
	local fuzzer all fuzzers=() options=() needs='' seconds=$FUZZ_SECONDS limit
	((!long)) || seconds=$FUZZ_SECONDS_LONG
	limit=$(($1 + seconds))
	all=$(made FUZZ=1 FUZZERS)
	for fuzzer in $all; do
		if wanted fuzz "${fuzzer##*/}" && ! extended_skip fuzz "${fuzzer##*/}"; then
			fuzzers+=("$fuzzer")
		fi
	done
	files_plan fuzz "$1" tests/fuzz
	((${#fuzzers[@]})) || return 0
	# For a fixed number of inputs, optimizing takes longer than it saves.
	((seconds)) || options=('OPT=-O0 -g1')
	make_add fuzzers FUZZ=1 "${options[@]}" "${fuzzers[@]}"
	for fuzzer in "${fuzzers[@]}"; do
		test_add "fuzz/${fuzzer##*/}" $((long ? limit * 10 : limit)) tests/lib/fuzz.sh "$fuzzer" "$seconds"
	done
}

# scenario_add KERNEL NAME LIMIT FILE
scenario_add() {
	local kernel=$1 slower=1 environment=(OSNC_BUILT=1 "OSNC_KERNEL=$1") # see build_targets in tests/lib/test.sh
	if [[ $kernel == debug ]]; then
		slower=5
		environment+=(OSNC_LONG=0) # with full counts it would take a day
	elif ((long)) && [[ $kernel == 6.12 ]]; then
		environment+=(OSNC_CPUS=2) # also for scenarios that are not about races
	fi
	file_add vm "$2-$kernel" "$3" "$4"
}

vm_plan() {
	local series file name only chosen=() included=' '
	for series in "${KERNELS[@]}"; do
		[[ " ${arguments[vm]:-} " != *" $series "* ]] || chosen+=("$series")
	done
	if ((${#chosen[@]} == 0)); then
		chosen=("${KERNELS[@]}")
		((long)) || chosen=(6.1 6.12)
	fi
	for file in tests/vm/*.test; do
		name=${file##*/} && name=${name%.test}
		header_read "$file"
		((long)) || ! wanted vm "$name" || included+="${header[includes]:-} "
	done
	for file in tests/vm/*.test; do
		name=${file##*/} && name=${name%.test}
		if ! wanted vm "$name" || ! file_is_executable vm "$name" "$file"; then
			continue
		fi
		header_read "$file"
		# In the plain run some scenarios share a VM; in the long run each has its own.
		[[ $included != *" $name "* ]] || continue
		((!long)) || [[ ! -v header[includes] ]] || continue
		if [[ -v header[once] ]]; then
			file_add vm "$name" "$1" "$file"
			continue
		fi
		read -r only _ <<<"${header[short-kernel]:-}"
		for series in "${chosen[@]}"; do
			# shellcheck disable=SC2053 # a pattern
			[[ $series != debug || $name == $DEBUG_TESTS ]] || continue
			((long)) || [[ -z $only || $only == "$series" || ${#chosen[@]} == 1 ]] || continue
			scenario_add "$series" "$name" "$1" "$file"
		done
	done
}

# A mutant that exceeds its time counts as detected, so no earlier job may still compete for the CPUs.
mutate_plan() {
	local lane=mutate after=${planned[*]} limit=$((long ? $1 * 10 : $1))
	! wanted mutate mutate || test_add mutate/mutate "$limit" tests/check/mutate
	! wanted mutate cluster || test_add mutate/cluster "$limit" tests/check/mutate --only porcupined/cluster/
	! wanted mutate guards || test_add mutate/guards "$limit" tests/check/guards --remove
	! wanted mutate nat64 || test_add mutate/nat64 "$limit" tests/check/mutate --only kmod/nat64/core/ --need 20
}

part_plan() {
	local part=$1 word words
	read -ra words <<<"${part_rows[$part]}"
	case $part in
	check | build | unit | fuzz | vm | mutate) "${part}_plan" "${words[-1]}" ;;
	*) files_plan "$part" "${words[-1]}" "${words[1]}" ;;
	esac
	read -ra words <<<"${arguments[$part]:-}"
	for word in "${words[@]}"; do
		[[ $part != vm || ! " ${KERNELS[*]} " == *" $word "* ]] || continue
		[[ -n ${matched[$part/$word]:-} ]] || die "part $part has no test '$word' (see tests/run --list $part)"
	done
}
