# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,cluster_plan,tests/unit/cluster/plan.c tests/sim/cluster/model.c $(CLUSTER) $(CLUSTER_USES),,))
