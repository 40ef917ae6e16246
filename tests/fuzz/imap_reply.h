/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Is what an IMAP server sends well-formed (RFC 3501 9), and does it make sense to a client that counts messages? */
#ifndef TESTS_FUZZ_IMAP_REPLY_H
#define TESTS_FUZZ_IMAP_REPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct imap_replies {
	unsigned long exists; /* messages of the open mailbox */
	bool rev2;
	bool open;       /* one is, or is about to be */
	unsigned tagged; /* answers that end a command, the untagged BAD for a line without a tag too */
	const char *wrong;
};

/* Takes whole responses; returns where the last one ended. */
const uint8_t *imap_replies_read(struct imap_replies *r, const uint8_t *at, const uint8_t *end);

#endif
