# SPDX-License-Identifier: GPL-2.0-or-later
# The files that do not need the Raft library, and all files.
REPLICA_MESSAGE := $(patsubst %,porcupined/cluster/raft/%.c,configuration message)
REPLICA := $(sources)
# Static, so that a package upgrade cannot replace the release that the driver's rules are written for.
RAFT_LIBS ?= -l:libraft.a
$(eval $(call library,replica,$(REPLICA)))
