// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/feature.h"

#include "porcupined/mail/backend.h"
#include "tools/lib/keel/cleanup.h"

const struct feature features[] = {
#define X(name, version, description) { #name, version, description },
	CLUSTER_FEATURES(X)
#undef X
};
const size_t features_n = KEEL_COUNT(features);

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
