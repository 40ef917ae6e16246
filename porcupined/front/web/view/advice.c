// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands word their remedies for porcupinectl. A page's visitor has forms instead, and often no shell. */
#include "porcupined/front/web/view/value.h"

/* The first match applies. A remedy that has no page stays as it is. */
static const struct phrase {
	const char *start, *replacement;
	const char *ends; /* optional: the phrase continues up to one of these characters */
} phrases[] = {
	{ " (porcupinectl route ", " (porcupinectl route " },
	{ " (porcupinectl ", "", ")" },
	{ " (see porcupinectl ", "", ")" },
	{ ": see porcupinectl ", "", ";" },
	{ "; see porcupinectl ", "", ";" },
	{ ": porcupinectl domain dkim ", ": the tab DKIM keys", " " },
	{ "until porcupinectl queue retry ", "until you retry the matches of " },
	{ " --rotate --force", " porcupinectl domain dkim --rotate --force" },
	{ " --force", " the option Force" },
	{ ": Resource temporarily unavailable", ": the data cannot be reached at the moment" },
	{ " with --as", "" },
	{ ": omit --since", "" },
	{ "--dry-run without --mailbox", "the tab Deleted mail" },
};

static const struct phrase *phrase_find(const char *text)
{
	for (size_t i = 0; i < KEEL_COUNT(phrases); i++)
		if (!strncmp(text, phrases[i].start, strlen(phrases[i].start)))
			return &phrases[i];
	return NULL;
}

const char *view_advice(struct keel_buffer *out, const char *text)
{
	while (*text) {
		const struct phrase *phrase = phrase_find(text);

		if (!phrase) {
			keel_buffer_putc(out, (uint8_t)*text++);
			continue;
		}
		keel_buffer_puts(out, phrase->replacement);
		text += strlen(phrase->start);
		if (!phrase->ends)
			continue;
		text += strcspn(text, phrase->ends);
		text += *text == ')';
	}
	return value_text(out);
}
