/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks for a text in the body of one part of a message, as it is stored: undoes the transfer encoding and the charset (RFC 3501 6.4.4). */
#ifndef PORCUPINED_MESSAGE_TEXT_H
#define PORCUPINED_MESSAGE_TEXT_H

#include "porcupined/message/charset.h"
#include "porcupined/message/finder.h"
#include "porcupined/message/html.h"
#include "porcupined/message/transfer.h"

struct message_text_finder {
	struct message_transfer transfer;
	struct message_charset charset;
	struct message_finder finder;
	struct keel_buffer octets, text; /* of the slice at work */
	bool is_html; /* set by the caller before a part's first byte: its text counts, and its asides */
	struct message_html html;
	struct keel_buffer visible, asides;
};

/* encoding, charset: names from the part's header in any case, NULL or "" = the default. needle: n octets of UTF-8. 0 or -errno (then f needs
 * no free). */
int message_text_finder_init(struct message_text_finder *f, const char *encoding, const char *charset,
			     const void *needle, size_t n, bool is_loose);
void message_text_finder_free(struct message_text_finder *f);
/* Another part with the same needle, instead of free and init; found stays. 0 or -errno (then f is as it was). */
int message_text_finder_next(struct message_text_finder *f, const char *encoding, const char *charset);
/* The next octets of the part. 0 or -ENOMEM. */
int message_text_finder_feed(struct message_text_finder *f, const void *data, size_t n);
/* The part is over. 0 or -ENOMEM. */
int message_text_finder_end(struct message_text_finder *f);
/* May be true before the end: the rest need not be fed. */
bool message_text_finder_found(const struct message_text_finder *f);

#endif
