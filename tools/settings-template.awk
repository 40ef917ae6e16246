# SPDX-License-Identifier: GPL-2.0-or-later
# Turns a daemon's --dump into its shipped configuration file: settings at their default are commented out, and so are
# groups without an active setting, so that an administrator can append such a group.
#
# usage: awk -f settings-template.awk DEFAULT_DUMP SHIPPED_DUMP

NR == FNR { defaults[FNR] = $0; next }
{ line[FNR] = $0 }
/^\t*[a-z0-9_]+: \{$/ { opened[++depth] = FNR; inactive[FNR] = 1 }
/^\t*\};$/ { inactive[FNR] = inactive[opened[depth--]] }
/^\t*[a-z0-9_]+ = / {
	inactive[FNR] = $0 == defaults[FNR]
	for (i = 1; i <= depth && !inactive[FNR]; i++)
		inactive[opened[i]] = 0
}
END {
	for (i = 1; i <= FNR; i++) {
		if (inactive[i])
			sub(/[^\t]/, "#&", line[i])
		print line[i]
	}
}
