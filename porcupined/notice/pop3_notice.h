/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's notice to a POP3 user of new mail in Junk. */
#ifndef PORCUPINED_NOTICE_POP3_NOTICE_H
#define PORCUPINED_NOTICE_POP3_NOTICE_H

#include "porcupined/account/login/client.h"
#include "porcupined/mail/mail.h"

/* After a login. Junk's new mail has been seen if 'is_open'; otherwise the user may get a notice of it. */
void pop3_notice_review(const struct login_client *c, const struct store_account *account, bool is_open);

#endif
