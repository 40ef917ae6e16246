# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,replica,tests/unit/cluster/raft/replica.c tests/sim/disk.c $(REPLICA) $(JOURNAL) $(JOURNAL_USES),,$(RAFT_LIBS)))
