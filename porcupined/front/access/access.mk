# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call library,client_access,$(call sources_with,imap)))
