# SPDX-License-Identifier: GPL-2.0-or-later
store_SRCS := $(call sources_with,backup frame index log replica txn upkeep)
store_SRCS += $(addprefix porcupined/mail/value/,crc32c.c display_name.c naming.c property_kind.c query.c)
store_SRCS += $(addprefix porcupined/message/,use.c utf7.c utf8.c)
store_PKGS := lmdb libzstd libcrypto
FRAME := $(wildcard porcupined/store/frame/*.c) porcupined/mail/value/crc32c.c

$(eval $(call library,store,$(store_SRCS)))
