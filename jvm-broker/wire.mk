# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call library,wire,$(patsubst %,jvm-broker/wire/%.c,library location maven_version release tree wire)))
