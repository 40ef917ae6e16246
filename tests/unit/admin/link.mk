# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,admin_link,tests/unit/admin/link.c porcupined/admin/rename/link.c,libidn2 libcrypto libsystemd,-lunistring))
$(B)/unit/admin_link: $(B)/lib/libvalue.a $(B)/lib/libkeel.a
