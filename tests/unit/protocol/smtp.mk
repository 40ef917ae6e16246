# SPDX-License-Identifier: GPL-2.0-or-later
SMTP_DIALOGUE := tests/unit/protocol/smtp/dialogue.c $(SMTP) $(SMTP_KEEL)
$(eval $(call unit,smtp_session,tests/unit/protocol/smtp/session.c $(SMTP_DIALOGUE),,$(WRAP_REALLOC) -lunistring))
$(eval $(call unit,smtp_message,tests/unit/protocol/smtp/message.c $(SMTP_DIALOGUE),,$(WRAP_REALLOC) -lunistring))
$(eval $(call unit,smtp_chunk,tests/unit/protocol/smtp/chunk.c $(SMTP_DIALOGUE),,$(WRAP_REALLOC) -lunistring))
$(eval $(call unit,smtp_login,tests/unit/protocol/smtp/login.c $(SMTP_DIALOGUE),,$(WRAP_REALLOC) -lunistring))
$(eval $(call unit,smtp_client,tests/unit/protocol/smtp/client.c tests/unit/protocol/smtp/talk.c porcupined/protocol/smtp/dsn.c $(SMTP_CLIENT) $(SMTP_KEEL),,-lunistring))
$(eval $(call unit,smtp_path,tests/unit/protocol/smtp/path.c porcupined/protocol/smtp/mailbox.c porcupined/protocol/smtp/path.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,smtp_text,tests/unit/protocol/smtp/text.c porcupined/protocol/smtp/text.c,,))
