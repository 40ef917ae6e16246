# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call program,property-put,tests/fault/property_put.c,store keel message,$(store_PKGS) libsystemd,))
