# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,journal,tests/fuzz/journal.c tests/sim/disk.c $(JOURNAL) $(JOURNAL_USES),,))
$(eval $(call fuzzer,peer,tests/fuzz/peer.c $(PEER) $(REPLICA_MESSAGE) $(patsubst %,tools/lib/keel/%.c,buffer cursor),,))
$(eval $(call fuzzer,shard,tests/fuzz/shard.c tests/sim/disk.c $(SHARD) $(REPLICA) $(JOURNAL) $(JOURNAL_USES),,$(RAFT_LIBS)))
$(eval $(call fuzzer,cluster_map,tests/fuzz/cluster_map.c $(CLUSTER) $(CLUSTER_USES),,))
