# SPDX-License-Identifier: GPL-2.0-or-later
# The ASan build is not optimized, except for the files in which the costliest unit tests spend their time.
ifeq ($(VARIANT),san)
SAN_OPTIMIZED := porcupined/mail/value/crc32c.c tools/lib/keel/buffer.c tools/lib/keel/cursor.c \
	$(wildcard porcupined/cluster/placement/*.c porcupined/cluster/journal/*.c tests/sim/*.c tests/sim/cluster/*.c) \
	$(wildcard jvm-broker/classfile/*.c porcupined/filter/sieve/regex*.c) porcupined/cluster/raft/replica.c \
	porcupined/admin/transfer/import_message.c
$(call objs,$(SAN_OPTIMIZED)): override CFLAGS += -O1
endif
