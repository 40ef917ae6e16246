# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,spine_contract,tests/unit/spine/contract.c kmod/spine/core/contract.c,,))
$(eval $(call unit,spine_weight,tests/unit/spine/weight.c kmod/spine/core/weight.c,,))
$(eval $(call unit,spine_budget,tests/unit/spine/budget.c kmod/spine/core/budget.c,,))
$(eval $(call unit,spine_message,tests/unit/spine/message.c $(addprefix kmod/spine/core/,message.c siphash.c window.c),,))
$(eval $(call unit,spine_route,tests/unit/spine/route.c tests/fuzz/spine_route.c $(SPINED_ROUTE) tools/lib/keel/arena.c,,))
$(eval $(call unit,spine_route_message,tests/unit/spine/route_message.c $(SPINED_ROUTE) tools/lib/keel/arena.c,,))
$(eval $(call unit,spine_match,tests/unit/spine/match.c kmod/spine/core/match.c daemons/spined/match.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,spine_clip,tests/unit/spine/clip.c,,))
