# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,milter,tests/unit/milter/session.c tests/unit/milter/replay.c $(MILTER) $(MILTER_NEEDS),,))
