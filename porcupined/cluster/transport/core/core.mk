# SPDX-License-Identifier: GPL-2.0-or-later
PEER := $(sources)
$(eval $(call library,peer,$(PEER)))
