# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call library,web,$(call sources_with,api console login portal view)))
