# SPDX-License-Identifier: GPL-2.0-or-later
CLUSTER := $(patsubst %,porcupined/cluster/%.c,format health map report step)
$(eval $(call library,cluster,$(CLUSTER)))
