// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/feature.h"

#include <string.h>

#include "porcupined/mail/backend.h"
#include "tools/lib/keel/cleanup.h"

const struct feature features[] = {
#define X(name, version, description, verbs) { #name, version, description, verbs },
	CLUSTER_FEATURES(X)
#undef X
};
const size_t features_n = KEEL_COUNT(features);

static bool words_contain(const char *words, const char *word)
{
	while (*words) {
		const size_t len = strcspn(words, " ");

		if (len == strlen(word) && !strncmp(words, word, len))
			return true;
		words += len + strspn(words + len, " ");
	}
	return false;
}

const struct feature *feature_find_verb(const char *verb)
{
	for (size_t i = 0; i < features_n; i++)
		if (words_contain(features[i].verbs, verb))
			return &features[i];
	return NULL;
}

const char *version_release(unsigned version)
{
#define X(greatest, release) \
	if (version <= (greatest)) \
		return release;
	CLUSTER_RELEASES(X)
#undef X
	return "unknown";
}

unsigned mail_version(struct mail *mail)
{
	return mail->backend->version(mail);
}
