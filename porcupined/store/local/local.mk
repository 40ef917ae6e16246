# SPDX-License-Identifier: GPL-2.0-or-later
LOCAL_SRCS := $(sources)
$(eval $(call library,local,$(LOCAL_SRCS)))
