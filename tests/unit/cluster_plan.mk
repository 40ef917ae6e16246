# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,cluster_plan,$(patsubst %,tests/unit/cluster/%.c,model plan) $(CLUSTER) $(CLUSTER_USES),,))
