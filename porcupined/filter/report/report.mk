# SPDX-License-Identifier: GPL-2.0-or-later
REPORT := $(sources)
REPORT_PKGS := expat libzip zlib jansson
$(eval $(call library,report,$(REPORT)))
