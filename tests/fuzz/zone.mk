# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,mail_zone,tests/fuzz/mail_zone.c porcupined/net/records.c porcupined/zone/answers.c porcupined/zone/spf.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor log networks),jansson libsystemd,))
