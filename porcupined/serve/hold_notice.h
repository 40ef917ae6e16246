/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_SERVE_HOLD_NOTICE_H
#define PORCUPINED_SERVE_HOLD_NOTICE_H

struct incoming;

/*
 * On the connection's loop, for a stored message that a milter has held: notifies the login and the postmaster in the
 * background, at most once an hour for each login. A failure is logged.
 */
void hold_notice_start(const struct incoming *in);

#endif
