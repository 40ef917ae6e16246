# SPDX-License-Identifier: GPL-2.0-or-later
TRACE := $(patsubst %,porcupined/trace/%.c,event record search trace)
$(eval $(call library,trace,$(TRACE)))
trace_PKGS := libevent jansson
