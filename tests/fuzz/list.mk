# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,list,tests/fuzz/list.c $(LIST_CORE) $(MESSAGE) $(LIST_KEEL),libcrypto,-lunistring))
