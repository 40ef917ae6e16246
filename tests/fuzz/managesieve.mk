# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,managesieve,tests/fuzz/managesieve.c $(MANAGESIEVE) $(MANAGESIEVE_KEEL),,-lunistring))
