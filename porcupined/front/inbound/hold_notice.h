/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_FRONT_INBOUND_HOLD_NOTICE_H
#define PORCUPINED_FRONT_INBOUND_HOLD_NOTICE_H

struct incoming;

/*
 * On the connection's loop, for a stored message that a milter has held: notifies the login and the postmaster in the
 * background, at most once an hour for each login. For inbound spam of which only an alias's copy is held, it
 * sends the notice of spam_notice.h instead. A failure is logged.
 */
void hold_notice_start(const struct incoming *in);

#endif
