# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,managesieve,$(wildcard tests/unit/protocol/managesieve/*.c) $(MANAGESIEVE) $(MANAGESIEVE_KEEL),,-lunistring))
