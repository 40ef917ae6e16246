# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,admin_gate,tests/unit/admin/gate.c $(patsubst %,porcupined/admin/%.c,gate access) \
	$(patsubst %,porcupined/node/command/%.c,parameter principal verb) porcupined/mail/feature.c,jansson libidn2 libcrypto libsystemd,-lunistring))
$(B)/unit/admin_gate: $(B)/lib/libvalue.a $(B)/lib/libkeel.a
