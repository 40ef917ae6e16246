# SPDX-License-Identifier: GPL-2.0-or-later
# Stops the build of the Raft driver, with the remedy, unless the installed library is the release that its rules are
# written for. Other targets do not need the library. With RAFT_LIBS given, only cluster/raft/rule.h checks the version.
RAFT_VERSION := 0.22.1

ifeq ($(origin RAFT_LIBS),undefined)
RAFT_FOUND := $(shell $(PKG_CONFIG) --modversion raft 2>/dev/null)
ifneq ($(RAFT_FOUND),$(RAFT_VERSION))
$(call objs,$(wildcard porcupined/cluster/raft/*.c)): raft-unusable
endif
endif

raft-unusable:
	@echo 'porcupined needs libraft $(RAFT_VERSION) exactly, but $(or $(RAFT_FOUND),none) is installed: run tools/setup raft' >&2
	@false

.PHONY: raft-unusable
