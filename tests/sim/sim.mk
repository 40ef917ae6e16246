# SPDX-License-Identifier: GPL-2.0-or-later
SIM := $(patsubst %,tests/sim/%.c,bypass chaos client disk invariant ledger machine main member network node read rejoin roster script world)
# The driver's rules that bypass.c can disable.
SIM_WRAP := $(patsubst %,-Xlinker --wrap=replica_rule_%,stale_reply sole_voter split_batch settle_configuration \
	standby_vote higher_term clip_append outdated_rejection contact_window busy_follower)
SIM_WRAP += -Xlinker --wrap=shard_quorum_round -Xlinker --wrap=replica_read_index
# member.c observes the entries that a shard applies.
SIM_WRAP += -Xlinker --wrap=replica_start
$(eval $(call unit,cluster_sim,$(SIM) $(SHARD) $(REPLICA) $(PEER) $(JOURNAL) $(JOURNAL_USES),,$(SIM_WRAP) $(RAFT_LIBS)))

# A model of a large cluster, for make bench-cluster-scale. Not installed.
WORLD := $(patsubst %,tests/sim/cluster/%.c,copy group idle link mail model node root status store world) tests/sim/disk.c
$(eval $(call program,cluster-scale-sim,tests/sim/cluster/scale.c $(WORLD) porcupined/mail/value/crc32c.c,shard cluster peer replica journal keel,libsystemd,$(RAFT_LIBS) -lm))
