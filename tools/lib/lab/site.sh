# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # tools/lab sets $lab and $top
# Passes commands of tools/lab to the site, whose code is in tests/lib/osnc/site.
set -euo pipefail

site_exec() { OSNC_LAB=$lab PYTHONPATH=$top/tests/lib exec /usr/bin/python3 -BP -m osnc.site "$@"; }
site_exists() { [[ -S $lab/site/supervisor ]]; }

# site_has NAME: a number stands for a node on loopback, if the lab has such nodes
site_has() {
	site_exists || return
	[[ $1 != directory ]] || return
	[[ $1 == [a-z]* ]] || (($(node_count) == 0))
}
