# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,import_mbox,tests/fuzz/import_mbox.c \
	$(patsubst %,porcupined/admin/transfer/%.c,decompress folder import_labels import_mbox mbox) \
	$(patsubst %,porcupined/message/%.c,charset date transfer utf7 utf8 word) \
	tools/lib/decoder/decoder.c $(patsubst %,tools/lib/keel/%.c,buffer cleanup),libzstd,$(TRANSFER_LIBS)))
$(eval $(call fuzzer,import_files,tests/fuzz/import_files.c porcupined/node/command/pasted.c \
	$(patsubst %,porcupined/admin/user/%.c,passwd_file sheet) \
	$(patsubst %,porcupined/admin/transfer/%.c,decompress uidlist) $(patsubst %,porcupined/account/%.c,crypt password scheme) \
	tools/lib/decoder/decoder.c $(patsubst %,tools/lib/keel/%.c,base64 buffer cleanup text utf8),libzstd libcrypto,-lcrypt -largon2 -lunistring $(TRANSFER_LIBS)))
