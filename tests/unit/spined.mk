# SPDX-License-Identifier: GPL-2.0-or-later
D := daemons/spined
$(eval $(call unit,spined_manifest,tests/unit/spined/manifest.c $(D)/manifest.c $(D)/match.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,spined_binding,tests/unit/spined/binding.c $(D)/binding.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,spined_arguments,tests/unit/spined/arguments.c $(D)/arguments.c $(D)/match.c tools/lib/keel/buffer.c,jansson,))
$(eval $(call unit,spinectl_element,tests/unit/spined/element.c tools/spinectl/element.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,spined_maps,tests/unit/spined/maps.c $(D)/maps.c tools/lib/keel/cleanup.c,libbpf jansson,))
$(eval $(call unit,spined_reader,tests/unit/spined/reader.c $(D)/reader.c tools/lib/keel/buffer.c,libevent,))
$(eval $(call unit,spined_yield,tests/unit/spined/yield.c $(D)/yield.c,jansson,))
$(B)/tests/unit/spined/reader.o: | $(B)/syscall_names.h
