# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,list_core,tests/unit/filter/list/core.c $(LIST_CORE) $(MESSAGE) $(LIST_KEEL),libcrypto,-lunistring))
