# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,spine_contract,tests/fuzz/spine_contract.c kmod/spine/core/contract.c,,))
$(eval $(call fuzzer,spine_message,tests/fuzz/spine_message.c $(addprefix kmod/spine/core/,message.c siphash.c window.c),,))
$(eval $(call fuzzer,spine_route,tests/fuzz/spine_route.c $(SPINED_ROUTE) tools/lib/keel/arena.c,,))
$(eval $(call fuzzer,spined_manifest,tests/fuzz/spined_manifest.c daemons/spined/manifest.c daemons/spined/match.c daemons/spined/binding.c tools/lib/keel/buffer.c,,))
