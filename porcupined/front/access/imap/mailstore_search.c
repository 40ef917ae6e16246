// SPDX-License-Identifier: GPL-2.0-or-later
/* The backend's narrow() and match(). The engine reads the messages itself if they fail, so neither waits for long. */
#include "porcupined/front/access/imap/mailstore.h"
#include "porcupined/mail/value/lsn_list.h"
#include "porcupined/node/confined_search.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define NARROW_TIMEOUT_MS 10000
#define MATCH_TIMEOUT_MS 30000

static int search_run(struct mailstore *m, struct mail_search *request)
{
	request->call.synced = true;
	request->account = m->open;
	request->mailbox = m->watch.mailbox;
	mail_search(m->mail, request);
	return request->call.error;
}

int mailstore_narrow(void *arg, const uint32_t *probes, size_t n, struct keel_buffer *keys, bool *is_remote)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
	struct mail_search request = { .call.timeout_ms = NARROW_TIMEOUT_MS,
				       .scheme = confined_search_scheme(),
				       .n_probes = n,
				       .answer = &answer };
	int ret;

	keel_assert(n <= MAIL_PROBES_MAX);
	memcpy(request.probes, probes, n * sizeof(*probes));
	ret = search_run(arg, &request);
	if (ret)
		return ret;
	*is_remote = request.is_remote;
	return lsn_list_expand(&answer, keys);
}

int mailstore_match(void *arg, const struct keel_buffer *question, size_t width, const uint64_t *keys, size_t n,
		    struct keel_buffer *verdicts)
{
	keel_assert(n <= MAIL_MATCHES_MAX && width <= MAIL_VERDICTS_MAX);
	return search_run(arg, &(struct mail_search){ .call.timeout_ms = MATCH_TIMEOUT_MS,
						      .lsns = keys,
						      .n = n,
						      .question = question->data,
						      .question_len = question->len,
						      .width = (uint32_t)width,
						      .answer = verdicts });
}
