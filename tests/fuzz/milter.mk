# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,milter,tests/fuzz/milter.c tests/unit/protocol/milter/replay.c $(MILTER) $(MILTER_NEEDS),,))
