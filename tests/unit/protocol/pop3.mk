# SPDX-License-Identifier: GPL-2.0-or-later
POP3_DIALOGUE := tests/unit/protocol/pop3/dialogue.c $(POP3) $(POP3_KEEL)
WRAP_MEMORY := -Wl,--wrap=realloc,--wrap=free
$(eval $(call unit,pop3_session,tests/unit/protocol/pop3/session.c $(POP3_DIALOGUE),,$(WRAP_MEMORY) -lunistring))
$(eval $(call unit,pop3_login,tests/unit/protocol/pop3/login.c $(POP3_DIALOGUE),,$(WRAP_MEMORY) -lunistring))
$(eval $(call unit,pop3_content,tests/unit/protocol/pop3/content.c $(POP3_DIALOGUE),,$(WRAP_MEMORY) -lunistring))
$(eval $(call unit,pop3_matrix,tests/unit/protocol/pop3/matrix.c $(POP3) $(POP3_KEEL),,-lunistring))
