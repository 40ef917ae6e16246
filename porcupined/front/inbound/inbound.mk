# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call library,inbound,$(call sources_with,milter submission verification)))
