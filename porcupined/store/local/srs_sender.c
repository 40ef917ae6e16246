// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/srs_sender.h"

#include <string.h>

#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/local/resolve.h"
#include "porcupined/store/local/srs.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/container.h"

#define SECRET_ATTEMPTS_MAX 3

/* The directory as the rewriting of a sender sees it, by calls that block. */
struct directory {
	struct resolve_source source;
	struct mail *mail;
};

static int directory_domain(struct resolve_source *source, const char *name)
{
	return mail_domain_find(KEEL_CONTAINER_OF(source, struct directory, source)->mail, name);
}

/* Reads the account with the SRS secret. The first redirect creates the secret, as the first forwarding alias does. */
static int directory_queue(struct resolve_source *source, const char *name, struct store_account *queue)
{
	struct mail *mail = KEEL_CONTAINER_OF(source, struct directory, source)->mail;

	keel_assert(!strcmp(name, QUEUE_ADDRESS));
	for (unsigned i = 0; i < SECRET_ATTEMPTS_MAX; i++) {
		struct mail_edit edit = { MAIL_EDIT_ACCOUNT,
					  { .flags = STORE_ACCOUNT_DISABLED, .address = QUEUE_ADDRESS } };
		struct mail_account find = { .call.timeout_ms = SRS_SENDER_TIMEOUT_MS,
					     .address = QUEUE_ADDRESS,
					     .account = queue };
		struct mail_submit create = { .call.timeout_ms = SRS_SENDER_TIMEOUT_MS,
					      .command = MAIL_DIRECTORY,
					      .edits = &edit,
					      .n_edits = 1 };

		if (mail_account(mail, &find) == MAIL_DONE)
			edit.account = *queue;
		else if (find.call.error != -ENOENT)
			return find.call.error;
		if (*edit.account.hash)
			return 0;
		if (srs_secret_generate(edit.account.hash))
			return -EIO;
		if (mail_submit(mail, &create) != MAIL_DONE && create.call.error != -ESTALE &&
		    create.call.error != -EEXIST)
			return create.call.error;
	}
	return -EBUSY;
}

int srs_sender_rewrite(struct mail *mail, const char *sender, const char *domain, struct keel_buffer *out)
{
	struct directory directory = { { .account = directory_queue, .domain = directory_domain }, mail };

	return resolve_sender_rewrite(&directory.source, sender, domain, out);
}
