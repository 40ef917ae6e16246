# SPDX-License-Identifier: GPL-2.0-or-later
SHARD_FOLLOW := porcupined/cluster/shard/follow.c
SHARD := $(filter-out $(SHARD_FOLLOW),$(sources))
$(eval $(call library,shard,$(SHARD) $(SHARD_FOLLOW)))
