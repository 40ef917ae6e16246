// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/module/signer.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <string.h>

#include "daemons/policyd/module/image.h"
#include "daemons/policyd/module/installed.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define CERTIFICATE_SIZE_MAX (1u << 20)

/* Stands for the modules that are yet to be built: a test needs a value, and learn must not take the list as whole. */
static const char future_digest[] = "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff";

/* Reads DER, as DKMS writes it, or PEM. Returns NULL, or the cause of the failure. */
static const char *certificate_read(const char *path, X509 **out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer contents = { .limit = CERTIFICATE_SIZE_MAX };
	const int ret = keel_disk_read(AT_FDCWD, path, &contents);
	const unsigned char *der = contents.data;
	BIO *pem;

	if (ret)
		return strerror(-ret);
	*out = d2i_X509(NULL, &der, (long)contents.len);
	if (*out)
		return NULL;
	pem = BIO_new_mem_buf(keel_buffer_text(&contents), (int)contents.len);
	*out = pem ? PEM_read_bio_X509(pem, NULL, NULL, NULL) : NULL;
	BIO_free(pem);
	ERR_clear_error();
	return *out ? NULL : "not an X.509 certificate";
}

struct search {
	X509 *certificate;
	json_t *digests;
};

static void search_visit(const char *path, bool is_directory, void *arg)
{
	const struct search *search = arg;
	char digest[IMAGE_DIGEST_SIZE];

	if (!is_directory && image_is_signed_by(path, search->certificate, digest))
		json_object_set_new(search->digests, digest, json_true());
}

json_t *signer_find_digests(const char *certificate)
{
	struct search search = { 0 };
	const char *failure = certificate_read(certificate, &search.certificate);

	if (failure)
		return json_string(failure);
	search.digests = json_object();
	installed_walk(search_visit, &search);
	X509_free(search.certificate);
	return search.digests;
}

static int values_prepend(const struct policy_value **values, const char *digest, struct keel_arena *arena)
{
	struct policy_value *value = keel_arena_zeroed(arena, 1, sizeof(*value) + IMAGE_DIGEST_SIZE);

	if (!value)
		return -ENOMEM;
	value->text = memcpy(value + 1, digest, IMAGE_DIGEST_SIZE);
	value->len = IMAGE_DIGEST_SIZE - 1;
	value->next = *values;
	*values = value;
	return 0;
}

static int values_prepend_all(const struct policy_value **values, json_t *digests, struct keel_arena *arena)
{
	const char *digest;
	json_t *unused;

	json_object_foreach(digests, digest, unused)
		if (values_prepend(values, digest, arena))
			return -ENOMEM;
	return 0;
}

static int test_resolve(struct policy_test *test, const char *name, unsigned line, struct keel_arena *arena,
			json_t *signers, json_t *warnings)
{
	const struct policy_value *digests = NULL;
	int ret = values_prepend(&digests, future_digest, arena);

	for (const struct policy_value *value = test->values; value && !ret; value = value->next) {
		json_t *found = json_object_get(signers, value->text);

		if (!found) {
			found = signer_find_digests(value->text);
			if (json_object_set_new_nocheck(signers, value->text, found))
				return -ENOMEM;
		}
		/* not an error: DKMS creates its certificate at its first build, and a boot needs a policy */
		if (json_is_string(found))
			json_array_append_new(warnings, json_sprintf("%s:%u: signer=\"%s\" matches no module: %s", name,
								     line, value->text, json_string_value(found)));
		else
			ret = values_prepend_all(&digests, found, arena);
	}
	test->fact = ACCESS_MODULE_DIGEST;
	test->values = digests;
	return ret;
}

int signers_resolve(const struct policy *policy, const char *name, struct keel_arena *arena, json_t *signers,
		    json_t *warnings)
{
	for (const struct policy_group *group = policy->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
			for (const struct policy_test *test = matcher->tests; test; test = test->next) {
				if (matcher->class != ACCESS_MODULE || test->fact != ACCESS_MODULE_SIGNER)
					continue;
				if (test_resolve((struct policy_test *)test, name, group->place.line, arena, signers,
						 warnings))
					return -ENOMEM;
			}
	return 0;
}
