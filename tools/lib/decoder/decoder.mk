# SPDX-License-Identifier: GPL-2.0-or-later
# What links it names zlib, liblzma, libzstd and -lbz2.
$(eval $(call library,decoder,$(sources)))
