# SPDX-License-Identifier: GPL-2.0-or-later
TRANSFER := $(sources)
TRANSFER_LIBS := -lz -lbz2 -llzma -llz4
$(eval $(call library,transfer,$(TRANSFER)))
