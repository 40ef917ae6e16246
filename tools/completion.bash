# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Bash completion for every OSNC program. Commands and options come from --help, so there is no list to maintain.
# install.mk appends the `complete` line of each program.

# _osnc_words HELP: prints the words before the cursor that follow the program's own options, each with a space.
_osnc_words() {
	local i=1 word
	while ((i < COMP_CWORD)) && [[ ${COMP_WORDS[i]} == -* ]]; do
		word=${COMP_WORDS[i]}
		if [[ ${COMP_WORDS[i + 1]} == = ]]; then # bash splits --name=value into three words
			i=$((i + 3))
		elif [[ $1 == *" $word="* || $1 =~ \ "$word",\ --[a-z0-9-]+= ]]; then
			i=$((i + 2))
		else
			i=$((i + 1))
		fi
	done
	((i <= COMP_CWORD)) || return 1 # the cursor is in the value of an option
	for (( ; i < COMP_CWORD; i++)); do
		printf '%s ' "${COMP_WORDS[i]}"
	done
}

_osnc_complete() {
	local program=$1 word=$2 help typed line name command='' candidates=''
	COMPREPLY=()
	help=$("$program" --help 2>/dev/null)
	typed=$(_osnc_words "$help") || return 0
	while IFS= read -r line; do
		[[ $line =~ ^\ \ ([a-z][a-z0-9-]*(\ [a-z][a-z0-9-]*)*)(\ |$) ]] || continue
		name="${BASH_REMATCH[1]} "
		if [[ $typed == "$name"* ]]; then
			((${#name} <= ${#command})) || command=$name
		elif [[ $name == "${typed#help }"* ]]; then
			name=${name#"${typed#help }"}
			candidates+=" ${name%% *}"
		fi
	done <<<"$help"
	[[ -n $typed || -z $candidates ]] || candidates+=' help'
	if [[ $word == -* ]]; then
		# shellcheck disable=SC2086 # the command has several words
		[[ -z $command ]] || help=$("$program" $command --help 2>/dev/null)
		candidates=$(sed -nE 's/^ +(-[[:alnum:]], )?(--[[:alnum:]-]+).*/\2/p' <<<"$help")
	fi
	mapfile -t COMPREPLY < <(compgen -W "$candidates" -- "$word" | sort -u)
}
