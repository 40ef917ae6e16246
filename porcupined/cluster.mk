# SPDX-License-Identifier: GPL-2.0-or-later
CLUSTER := $(patsubst %,porcupined/cluster/%.c,format health map)
$(eval $(call library,cluster,$(CLUSTER)))
