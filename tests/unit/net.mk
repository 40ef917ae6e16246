# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,net_limits,tests/unit/net/limits.c porcupined/net/limits.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,,))
$(eval $(call unit,net_linger,tests/unit/net/linger.c porcupined/net/linger.c,libevent,))
