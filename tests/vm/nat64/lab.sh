# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For the translator's scenarios, which run inside the machine (tests/vm/nat64-*.test). Source it with the scenario's own arguments, MODULE.ko and
# NAT64CTL: `. tests/vm/nat64/lab.sh`. It makes
#
#	client (IPv6) ----- nat ----- server (IPv4)
#	2001:db8:1::2   ::1   198.51.100.1   198.51.100.2
#
# and loads the module. The client is 192.0.2.8 to the server (an EAMT entry), the server 2001:db8:64::198.51.100.2 to the client (pool6).
#
#   in_ns NAME COMMAND...    run it in a namespace
#   ctl ARGUMENT...          nat64ctl in the translator's
#   counter NAME             print a counter of the instance "lab"
#   counted NAME COMMAND...  run it, and fail unless the counter rose
#   fail MESSAGE; expect WHAT WANT GOT
#   until_waiting NAME COUNT until so many processes of this name wait for input: they have opened their sockets
#   python FILE ARGUMENT...  run a Python file
#   python_in NAME FILE ARGUMENT...
#
# A scenario may first set warm_module to a slow Python module that its files import.
set -euo pipefail

module=$1
nat64ctl=$2
pool6=2001:db8:64::
client6=2001:db8:1::2
client4=192.0.2.8
server4=198.51.100.2
export server6=${pool6}c633:6402
export PYTHONDONTWRITEBYTECODE=1

fail() {
	echo "FAIL: $*" >&2
	exit 1
}

# What went wrong is told with the counters, in one line: who shows only the end of what was printed shows the reason too.
leave() {
	local status=$? name
	trap - EXIT ERR
	((status == 0)) || ctl stats | awk '{ printf("%s %s=%s", NR == 1 ? "counters:" : ",", $2, $3) } END { print "" }' >&2
	((status == 0)) || for name in client nat server; do
		echo "losses in $name: $(in_ns "$name" nstat -asj | grep -oE '"\w*(Fail|Err|Discard|Timeout|Overlap)\w*":[0-9]+' | xargs)" >&2
	done
	exit "$status"
}
trap leave EXIT
set -E
trap 'echo "${BASH_SOURCE[0]}:$LINENO (from ${BASH_LINENO[*]}): status $? of: $BASH_COMMAND" >&2' ERR

expect() {
	[[ $2 == "$3" ]] || fail "$1: expected '$2', got '$3'"
}

# nsenter starts faster, and serves the programs that need no /sys or /etc of the namespace.
in_ns() {
	case "${*:2} " in
	"$nat64ctl "* | 'nft '* | 'sysctl '* | 'ping '*' -n '* | 'ping -n '* | 'bash -c ! ping '*) nsenter --net="/run/netns/$1" "${@:2}" ;;
	*) ip netns exec "$@" ;;
	esac
}

ctl() {
	in_ns nat "$nat64ctl" "$@"
}

# In the scenario's own shell by warm.py's interpreter. Whoever runs beside it, in a subshell, has one of its own.
python_in() {
	local IFS=$'\037' namespace=$1 status
	shift
	if [[ $BASHPID != "$$" && $namespace == - ]]; then
		/usr/bin/python3 "$@"
	elif [[ $BASHPID != "$$" ]]; then
		in_ns "$namespace" /usr/bin/python3 "$@"
	else
		# Not descriptor 1: the interpreter may open it while echo still has it redirected to the requests.
		{
			echo "$namespace$IFS/proc/$$/fd/17$IFS/proc/$$/fd/2$IFS$*" >&8
			read -r status <&9 # as long as the machine's own limit allows
		} 17>&1
		return "$status"
	fi
}

python() {
	python_in - "$@"
}

until_waiting() {
	# shellcheck disable=SC2009 # pgrep cannot select by wait channel
	until (($(ps -C "$1" -o wchan:40= | grep -cE 'poll|select|skb_wait') >= $2)); do
		sleep 0.2
	done
}

counter() {
	local text pattern=$'\n'"osnc_nat64_$1_total[{]instance=\"lab\"[}] ([0-9]+)"
	text=$(ctl stats lab --prometheus) || return
	[[ ! $text =~ $pattern ]] || echo "${BASH_REMATCH[1]}"
}

counted() {
	local name=$1 before after
	shift
	before=$(counter "$name")
	"$@"
	after=$(counter "$name")
	((after > before)) || fail "counter $name stayed at $after over: $*"
}

# No duplicate address detection: addresses serve at once. Routers' own chatter stays out.
namespace() {
	ip netns add "$1"
	in_ns "$1" sysctl -qw net.ipv6.conf.all.accept_dad=0 net.ipv6.conf.default.accept_dad=0 \
		net.ipv6.conf.default.router_solicitations=0 net.ipv4.ping_group_range='0 2147483647'
	ip -n "$1" link set lo up
}

# The kernel patches its own code when the first hook of a kind is registered and when the last one goes (nf_hooks_needed). Under this emulation
# another processor sometimes runs into the half-patched place after it was mended, and the machine dies of "Oops: int3". Hooks of a namespace that
# has no traffic keep the code as it is.
keep_hooks() {
	local hook
	ip netns add hooks
	{
		echo 'add table inet kept'
		for hook in prerouting input forward output postrouting; do
			echo "add chain inet kept $hook { type filter hook $hook priority 0; }"
		done
	} | in_ns hooks nft -f -
}

lab_up() {
	keep_hooks
	namespace client
	namespace nat
	namespace server
	ip -n nat -batch - <<-END
		link add c6 netns client type veth peer name n6 netns nat
		link add s4 netns server type veth peer name n4 netns nat
		address add 2001:db8:1::1/64 dev n6 nodad
		address add 198.51.100.1/24 dev n4
		link set n6 up
		link set n4 up
	END
	ip -n client -batch - <<-END
		address add $client6/64 dev c6 nodad
		link set c6 up
		route add default via 2001:db8:1::1
	END
	ip -n server -batch - <<-END
		address add $server4/24 dev s4
		link set s4 up
		route add default via 198.51.100.1
	END
	in_ns nat sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
}

# instance_up NAME [SETTING=VALUE]...
instance_up() {
	local name=$1
	shift
	ctl instance add "$name" "pool6=$pool6/96" "$@"
	ctl eamt add "$name" "$client4" "$client6"
}

mkfifo /run/python.asked /run/python.said
exec 8<>/run/python.asked 9<>/run/python.said
/usr/bin/python3 -B tests/vm/nat64/warm.py /run/python.asked /run/python.said ${warm_module:+"$warm_module"} &
disown
modprobe -a nf_tables nf_conntrack nf_defrag_ipv4 nf_defrag_ipv6 veth tun nfnetlink_queue
insmod "$module"
lab_up
