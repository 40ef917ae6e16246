# SPDX-License-Identifier: GPL-2.0-or-later
TRANSFER := $(patsubst %,porcupined/transfer/%.c,backup export export_maildir folder import import_flags import_maildir transfer)
$(eval $(call library,transfer,$(TRANSFER)))
