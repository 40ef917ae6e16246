# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,imap_string,tests/unit/protocol/imap/string.c porcupined/protocol/imap/string.c tools/lib/keel/buffer.c,,))
imap_unit = $(eval $(call unit,imap_$(1),tests/unit/protocol/imap/$(1).c $(IMAP_SHOWN) $(MESSAGE_STRUCTURE) $(patsubst %,tools/lib/keel/%.c,buffer cursor),,))
$(call imap_unit,envelope)
$(call imap_unit,section)
$(eval $(call unit,imap_order,tests/unit/protocol/imap/order.c porcupined/protocol/imap/search/order.c tools/lib/keel/buffer.c,,))

# whole sessions, with an account in memory
IMAP_ACCOUNT := $(patsubst %,tests/unit/protocol/imap/%.c,account backend) $(IMAP) $(IMAP_KEEL) $(MESSAGE)
imap_sessions = $(eval $(call unit,imap_$(1),tests/unit/protocol/imap/$(1).c $(IMAP_ACCOUNT),,-lunistring))
$(call imap_sessions,limit)
$(call imap_sessions,matrix)
$(call imap_sessions,slice)

# the same as scripts, with an allocator that fails
IMAP_DIALOGUE_LIBS := -lunistring -Wl,--wrap=realloc,--wrap=free
imap_dialogue = $(eval $(call unit,imap_$(1),tests/unit/protocol/imap/$(1).c $(patsubst %,tests/unit/protocol/imap/%.c,dialogue memory script) $(IMAP_ACCOUNT),,$(IMAP_DIALOGUE_LIBS)))
$(call imap_dialogue,append)
$(call imap_dialogue,binary)
$(call imap_dialogue,change)
$(call imap_dialogue,extension)
$(call imap_dialogue,fetch)
$(call imap_dialogue,list)
$(call imap_dialogue,login)
$(call imap_dialogue,mailbox)
$(call imap_dialogue,search)
$(call imap_dialogue,session)
$(call imap_dialogue,sort)
$(call imap_dialogue,store)
