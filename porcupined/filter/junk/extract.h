/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that the core learns about a message for the junk model. A front writes it, and the core reads it. Pure. */
#ifndef PORCUPINED_FILTER_JUNK_EXTRACT_H
#define PORCUPINED_FILTER_JUNK_EXTRACT_H

#include "porcupined/filter/junk/words.h"

enum junk_extract_flag {
	JUNK_EXTRACT_FORGED = 1 << 0,  /* it has failed a DMARC policy of quarantine or reject */
	JUNK_EXTRACT_SUSPECT = 1 << 1, /* this site has filed it as junk */
};

/* Both ends come from one build, so it travels as it is in memory, up to its last word. */
struct junk_extract {
	uint64_t author, domain; /* hashes of the first address in From, and of its domain */
	uint32_t flags;
	uint32_t count; /* of the words */
	struct junk_word words[];
};

/* Only for a confined process. Fills an empty buffer. Returns 0 or -errno. */
int junk_extract_write(struct message_text message, struct keel_buffer *out);

/* Returns NULL unless the sizes and numbers are in range. The words' texts are terminated, and otherwise unchecked. */
static inline const struct junk_extract *junk_extract_read(const struct keel_buffer *in)
{
	const struct junk_extract *extract = (const void *)in->data;

	if (in->len < sizeof(*extract) || extract->count > JUNK_WORDS_MAX)
		return NULL;
	if (in->len != sizeof(*extract) + extract->count * sizeof(*extract->words))
		return NULL;
	for (const struct junk_word *word = extract->words; word < extract->words + extract->count; word++)
		if (word->slot >= JUNK_SLOTS || word->place >= JUNK_PLACES || word->text[JUNK_WORD_MAX])
			return NULL;
	return extract;
}

#endif
