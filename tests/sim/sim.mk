# SPDX-License-Identifier: GPL-2.0-or-later
SIM := $(patsubst %,tests/sim/%.c,bypass chaos client disk invariant machine main network node script world)
# The driver's rules that bypass.c can disable.
SIM_WRAP := $(patsubst %,-Xlinker --wrap=replica_rule_%,stale_reply sole_voter split_batch settle_configuration \
	standby_vote higher_term clip_append outdated_rejection contact_window)
$(eval $(call unit,cluster_sim,$(SIM) $(REPLICA) $(PEER) $(JOURNAL) $(JOURNAL_USES),,$(SIM_WRAP) $(RAFT_LIBS)))
