# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,log,tests/fuzz/log.c porcupined/mail/value/crc32c.c $(patsubst %,porcupined/store/log/%.c,footer record scan) $(addprefix tools/lib/keel/,buffer.c cleanup.c cursor.c),,))
$(eval $(call fuzzer,frame,tests/fuzz/frame.c porcupined/store/log/unpack.c $(FRAME) $(addprefix tools/lib/keel/,assert.c buffer.c cleanup.c cursor.c),libzstd,))
