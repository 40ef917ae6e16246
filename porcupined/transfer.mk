# SPDX-License-Identifier: GPL-2.0-or-later
TRANSFER := $(patsubst %,porcupined/transfer/%.c,backup backup_directory decompress export export_maildir folder import import_batch \
	import_flags import_known import_labels import_maildir import_mbox import_mbox_tree import_message import_target mbox \
	restore source transfer uidlist)
TRANSFER_LIBS := -lz -lbz2 -llzma -llz4
$(eval $(call library,transfer,$(TRANSFER)))
