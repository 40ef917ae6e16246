# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,net_limits,tests/unit/net/limits.c porcupined/net/limits.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,))
$(eval $(call unit,net_linger,tests/unit/front/net/linger.c porcupined/front/net/linger.c,libevent,))
$(eval $(call unit,net_capacity,tests/unit/net/capacity.c porcupined/net/capacity.c $(patsubst %,tools/lib/keel/%.c,assert buffer networks share),,))
