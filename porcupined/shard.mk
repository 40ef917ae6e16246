# SPDX-License-Identifier: GPL-2.0-or-later
SHARD := $(patsubst %,porcupined/shard/%.c,intake membership message part proposer shard)
SHARD_FOLLOW := porcupined/shard/follow.c
$(eval $(call library,shard,$(SHARD) $(SHARD_FOLLOW)))
