# SPDX-License-Identifier: GPL-2.0-or-later
REWRITE := $(patsubst %,jvm-broker/rewrite/%.c,allocation assembly call certify deferred emit failing guard guarding handle hook layout meter move recursion relocate rewrite runtime serial)
$(eval $(call library,rewrite,$(REWRITE)))
