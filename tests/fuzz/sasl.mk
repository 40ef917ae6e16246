# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,sasl,tests/fuzz/sasl.c $(patsubst %,tools/lib/keel/%.c,base64 buffer credential sasl),,-lunistring))
