// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Answers tests/conform/text.test. Each line is a question: a verb, names and octets in hexadecimal, "-" for none. The answer is a line, too:
 *   transfer ENCODING OCTETS               the octets decoded
 *   charset CHARSET OCTETS                 as UTF-8
 *   word OCTETS                            as UTF-8
 *   date OCTETS                            "SECONDS MINUTES" or "none"
 *   find ENCODING CHARSET NEEDLE OCTETS    "yes" or "no"
 */
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/message/message.h"
#include "porcupined/message/text.h"
#include "porcupined/message/word.h"

static void fail(const char *what)
{
	fprintf(stderr, "driver: %s\n", what);
	exit(EXIT_FAILURE);
}

static const char *next(char **line)
{
	const char *word = strsep(line, " \n");

	if (!word)
		fail("a question too short");
	return word;
}

/* octets: emptied first */
static void next_octets(char **line, struct keel_buffer *octets)
{
	const char *hex = next(line);
	unsigned octet;

	keel_buffer_clear(octets);
	for (; *hex != '-' && sscanf(hex, "%2x", &octet) == 1; hex += 2)
		keel_buffer_putc(octets, (uint8_t)octet);
}

static void print(const struct keel_buffer *out)
{
	if (out->failed)
		fail("no memory");
	for (size_t i = 0; i < out->len; i++)
		printf("%02x", out->data[i]);
	puts(out->len ? "" : "-");
}

static void find(char **line, struct keel_buffer *in, struct keel_buffer *needle)
{
	const char *encoding = next(line), *charset = next(line);
	struct message_text_finder f;

	next_octets(line, needle);
	next_octets(line, in);
	if (message_text_finder_init(&f, encoding, charset, needle->data, needle->len, false) ||
	    message_text_finder_feed(&f, in->data, in->len) || message_text_finder_end(&f))
		fail("no memory");
	puts(message_text_finder_found(&f) ? "yes" : "no");
	message_text_finder_free(&f);
}

static void answer(char *line, struct keel_buffer *in, struct keel_buffer *out)
{
	const char *verb = next(&line);

	keel_buffer_clear(out);
	if (!strcmp(verb, "transfer")) {
		struct message_transfer t;

		message_transfer_init(&t, next(&line));
		next_octets(&line, in);
		message_transfer_feed(&t, in->data, in->len, out);
		message_transfer_end(&t, out);
		print(out);
	} else if (!strcmp(verb, "charset")) {
		struct message_charset c;

		if (message_charset_init(&c, next(&line)) || !c.known)
			fail("no such charset");
		next_octets(&line, in);
		message_charset_feed(&c, in->data, in->len, out);
		message_charset_end(&c, out);
		message_charset_free(&c);
		print(out);
	} else if (!strcmp(verb, "word")) {
		next_octets(&line, in);
		message_word_decode(out, in->data, in->len);
		print(out);
	} else if (!strcmp(verb, "date")) {
		int64_t time;
		int zone;

		next_octets(&line, in);
		if (message_date_parse(keel_buffer_text(in), in->len, &time, &zone))
			puts("none");
		else
			printf("%lld %d\n", (long long)time, zone);
	} else if (!strcmp(verb, "find")) {
		find(&line, in, out);
	} else {
		fail("no such verb");
	}
}

int main(void)
{
	struct keel_buffer in, out;
	char *line = NULL;
	size_t room = 0;

	keel_buffer_init(&in, 0);
	keel_buffer_init(&out, 0);
	while (getline(&line, &room, stdin) > 0)
		answer(line, &in, &out);
	free(line);
	keel_buffer_free(&in);
	keel_buffer_free(&out);
	return EXIT_SUCCESS;
}
