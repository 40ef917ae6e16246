# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,peer_frame,tests/unit/cluster/transport/core/frame.c $(PEER) $(REPLICA_MESSAGE) $(patsubst %,tools/lib/keel/%.c,buffer cursor),,))
