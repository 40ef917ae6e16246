# SPDX-License-Identifier: GPL-2.0-or-later
store_SRCS := $(sources)
store_SRCS += $(addprefix porcupined/message/,use.c utf7.c utf8.c)
store_PKGS := lmdb libzstd libcrypto

$(eval $(call library,store,$(store_SRCS)))
