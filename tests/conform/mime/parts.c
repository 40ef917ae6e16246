// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * mime_parts FILE...: the parts of each message, a line each: "part INDEX PARENT KIND HEADER BODY END LINES"; then "structure BODYSTRUCTURE" and
 * "envelope ENVELOPE". The messages are fed in pieces of many sizes.
 */
#include "porcupined/protocol/imap/content/bodystructure.h"
#include "porcupined/protocol/imap/content/envelope.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>

static void read_message(const char *path, struct message_structure *s)
{
	static unsigned state;
	uint8_t piece[5000];
	FILE *file = fopen(path, "r");
	size_t n;

	if (!file)
		err(1, "%s", path);
	message_structure_init(s);
	do {
		state = state * 1664525 + 1013904223;
		n = fread(piece, 1, 1 + (state >> 8) % (state >> 31 ? sizeof(piece) : 10), file);
		if (message_structure_feed(s, piece, n))
			errx(1, "%s: out of memory", path);
	} while (n);
	message_structure_end(s);
	fclose(file);
}

static void show(const char *path)
{
	static const char *const kinds[] = { "leaf", "multipart", "nested" };
	struct message_structure s;
	struct message_text header;
	struct keel_buffer out;

	read_message(path, &s);
	for (uint32_t i = 0; i < message_structure_count(&s); i++) {
		const struct message_part *part = message_structure_part(&s, i);

		printf("part %u %u %s %ju %ju %ju %ju\n", i, part->parent, kinds[part->kind], (uintmax_t)part->header,
		       (uintmax_t)part->body, (uintmax_t)part->end, (uintmax_t)part->lines);
	}
	keel_buffer_init(&out, 0);
	keel_buffer_puts(&out, "structure ");
	imap_bodystructure_append(&out, &s, 0, true);
	keel_buffer_puts(&out, "\nenvelope ");
	header = message_structure_header(&s, 0);
	imap_envelope_append(&out, header.at, header.len);
	keel_buffer_puts(&out, "\n");
	fwrite(out.data, 1, out.len, stdout);
	keel_buffer_free(&out);
	message_structure_free(&s);
}

int main(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		show(argv[i]);
	return 0;
}
