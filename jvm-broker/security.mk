# SPDX-License-Identifier: GPL-2.0-or-later
SECURITY := $(patsubst %,jvm-broker/security/%.c,check compile decide diff generalize import java_learn java_name java_policy \
	java_rights learn mask mistake pattern reach record trust vocabulary)
$(eval $(call library,security,$(SECURITY)))
