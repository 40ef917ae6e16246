# SPDX-License-Identifier: GPL-2.0-or-later
SHARD := $(patsubst %,porcupined/shard/%.c,intake membership message part proposer shard)
$(eval $(call library,shard,$(SHARD)))
