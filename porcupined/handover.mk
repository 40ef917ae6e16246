# SPDX-License-Identifier: GPL-2.0-or-later
HANDOVER_SRCS := $(patsubst %,porcupined/handover/%.c,accept check fragment handover leader outbox plan release schedule)
$(eval $(call library,handover,$(HANDOVER_SRCS)))
