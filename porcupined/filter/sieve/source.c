// SPDX-License-Identifier: GPL-2.0-or-later
/* The encoding of a script's source. Dovecot does not validate it, so older scripts are often Latin-1. */
#include "porcupined/filter/sieve/task.h"
#include "porcupined/message/charset.h"
#include "tools/lib/keel/credential.h"

/* The compiler refuses these with their own cause, which a conversion would hide. */
static bool source_is_wide(const uint8_t *at, size_t n)
{
	if (memchr(at, '\0', n))
		return true;
	return n >= 2 && (!memcmp(at, "\xff\xfe", 2) || !memcmp(at, "\xfe\xff", 2));
}

static int lines_convert(struct keel_buffer *out, struct message_charset *charset, struct message_text rest,
			 struct sieve_error *warning)
{
	int ret = 0;

	for (unsigned number = 1; !ret && rest.len; number++) {
		const uint8_t *lf = memchr(rest.at, '\n', rest.len);
		const struct message_text line = { rest.at, lf ? (size_t)(lf - rest.at) + 1 : rest.len };

		rest = sieve_text_slice(rest, line.len, rest.len);
		if (keel_is_utf8(line.at, line.len)) {
			ret = keel_buffer_append(out, line.at, line.len);
			continue;
		}
		if (!*warning->text)
			sieve_error_set(warning, number,
					"the text is not UTF-8, and is read as Windows-1252 (Latin-1)");
		ret = message_charset_feed(charset, line.at, line.len, out);
	}
	return ret;
}

int sieve_source_convert(struct keel_buffer *out, const void *source, size_t n, struct sieve_error *warning)
{
	struct message_charset charset;
	int ret;

	*warning = (struct sieve_error){ 0 };
	if (!n)
		return 0;
	if (keel_is_utf8(source, n) || source_is_wide(source, n))
		return keel_buffer_append(out, source, n);
	ret = message_charset_init(&charset, "windows-1252");
	if (ret)
		return ret;
	ret = lines_convert(out, &charset, (struct message_text){ source, n }, warning);
	message_charset_free(&charset);
	return ret;
}
