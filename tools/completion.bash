# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Bash completion for every OSNC program. Commands and options come from --help, so there is no list to maintain.
# install.mk appends the `complete` line of each program.

_osnc_complete() {
	local program=$1 word=$2 typed=" ${COMP_WORDS[*]:1:COMP_CWORD-1} " line first second name command='' candidates=''
	while IFS= read -r line; do
		[[ $line =~ ^\ \ ([a-z][a-z0-9-]*)(\ ([a-z][a-z0-9-]*))?(\ |$) ]] || continue
		first=${BASH_REMATCH[1]} second=${BASH_REMATCH[3]} name=${BASH_REMATCH[1]}${BASH_REMATCH[2]}
		if [[ $typed == *" $name "* ]]; then
			((${#name} <= ${#command})) || command=$name
		elif [[ $typed == *" $first " ]]; then
			candidates+=" $second"
		elif [[ ! $typed =~ \ [a-z] ]]; then
			candidates+=" $first"
		fi
	done < <("$program" --help 2>/dev/null)
	if [[ $word == -* ]]; then
		# shellcheck disable=SC2086 # the command has up to two words
		candidates=$("$program" $command --help 2>/dev/null | sed -nE 's/^ +(-[[:alnum:]], )?(--[[:alnum:]-]+).*/\2/p')
	elif [[ -n $command ]]; then
		candidates=
	fi
	mapfile -t COMPREPLY < <(compgen -W "$candidates" -- "$word" | sort -u)
}
