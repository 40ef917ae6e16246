# SPDX-License-Identifier: GPL-2.0-or-later
SECURITY := $(patsubst %,jvm-broker/security/%.c,compile generalize learn record vocabulary)
$(eval $(call library,security,$(SECURITY)))
