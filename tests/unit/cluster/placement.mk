# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,cluster_load,tests/unit/cluster/placement/load.c tests/sim/cluster/model.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_map,tests/unit/cluster/placement/map.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_outcomes,tests/unit/cluster/placement/outcomes.c porcupined/cluster/placement/outcomes.c,,))
$(eval $(call unit,cluster_plan,tests/unit/cluster/placement/plan.c tests/sim/cluster/model.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_progress,tests/unit/cluster/placement/progress.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_recovery,tests/unit/cluster/placement/recovery.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_safety,tests/unit/cluster/placement/safety.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_spread,tests/unit/cluster/placement/spread.c tests/sim/cluster/model.c $(CLUSTER) $(CLUSTER_USES),,))
$(eval $(call unit,cluster_tiebreaker,tests/unit/cluster/placement/tiebreaker.c porcupined/cluster/shard/follow.c \
	porcupined/cluster/raft/configuration.c $(CLUSTER) $(CLUSTER_USES),,))
