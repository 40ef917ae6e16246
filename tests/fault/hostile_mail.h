/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls of the mail interface that a hostile front tries without a login. */
#ifndef TESTS_FAULT_HOSTILE_MAIL_H
#define TESTS_FAULT_HOSTILE_MAIL_H

#include "tools/lib/keel/buffer.h"

/* The argument is "ADDRESS DETAIL". The front does not resolve an address that is a reference. Returns 0 or -errno. */
long hostile_mail_try(const char *name, char *argument, struct keel_buffer *out);
/* Returns the length of the account's hash, or -errno. */
long hostile_record_try(const char *address);

#endif
