# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,scrub_pace,tests/unit/jobs/scrub_pace.c,,))
