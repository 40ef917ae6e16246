# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,cluster_map,tests/unit/cluster/map.c $(CLUSTER) $(CLUSTER_USES),,))
