# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,journal,tests/unit/cluster/journal/journal.c tests/sim/disk.c $(JOURNAL) $(JOURNAL_USES),,))
