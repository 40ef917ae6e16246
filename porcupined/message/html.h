/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The text of an HTML document in UTF-8, from pieces of any size, in linear time and constant memory. Character references
 * are decoded. Comments, scripts, styles and the title are left out, and a tag that is not inline becomes a space.
 */
#ifndef PORCUPINED_MESSAGE_HTML_H
#define PORCUPINED_MESSAGE_HTML_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define MESSAGE_HTML_NAME_MAX 12 /* bytes that are kept of a tag's or a reference's name */

/* A zeroed one is at the start of a document. */
struct message_html {
	/* Set by the caller. */
	bool skips_quotes;
	bool has_no_tags; /* only references count */
	/* Optional. Gets, up to its limit and undecoded: the title, links, alt texts, and addresses that look like tags. */
	struct keel_buffer *asides;

	/* Private. */
	uint8_t state, quote;
	bool is_closing, is_aside;
	bool is_first_word, is_address; /* of a tag */
	size_t word_start;              /* in asides */
	uint8_t name[MESSAGE_HTML_NAME_MAX];
	unsigned name_len;
	unsigned matched; /* bytes of the end of a comment or a script */
	uint64_t recent;  /* the last bytes of the attributes, in lower case and without white space */
	unsigned quoted;  /* depth of quotation */
};

/* Both append to out, and return its error. */
int message_html_feed(struct message_html *html, const void *data, size_t n, struct keel_buffer *out);
int message_html_end(struct message_html *html, struct keel_buffer *out);

#endif
