# SPDX-License-Identifier: GPL-2.0-or-later
TRACE := $(sources)
$(eval $(call library,trace,$(TRACE)))
trace_PKGS := libevent jansson
