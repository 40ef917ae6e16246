# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,milter,tests/unit/protocol/milter/session.c tests/unit/protocol/milter/replay.c $(MILTER) $(MILTER_NEEDS),,))
