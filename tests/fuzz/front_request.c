// SPDX-License-Identifier: GPL-2.0-or-later
/* Each input as a front's call of the mail interface. What is allowed never reaches beyond a delivery, or
 * beyond the account and the mailbox that its need names. */
#include <string.h>

#include "porcupined/daemon/fronts/rights.h"
#include "tools/lib/keel/cleanup.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void submit_verify(const struct mail_submit *submit)
{
	keel_assert(!submit->n_messages && !submit->n_edits);
	for (size_t i = 0; i < submit->n_properties; i++)
		keel_assert(!strncmp(submit->properties[i].property.key, "sieve/", strlen("sieve/")));
	for (size_t i = 0; i < submit->n_deliveries; i++)
		keel_assert(submit->body && !submit->deliveries[i].origin.lsn);
}

static bool is_same(const struct store_id *a, const struct store_id *b)
{
	return a && b && !memcmp(a, b, sizeof(*a));
}

static void need_verify(const union mail_request *request, const struct need *need)
{
	const struct mail_submit *submit = &request->submit;

	if (request->call.op == MAIL_OP_LIST)
		keel_assert(is_same(need->account, &request->list.account->id));
	if (request->call.op == MAIL_OP_SEARCH)
		keel_assert(is_same(need->account, &request->search.account->id) &&
			    is_same(need->mailbox, &request->search.mailbox) && need->rights);
	if (request->call.op != MAIL_OP_SUBMIT)
		return;
	keel_assert(is_same(need->account, &submit->account->id) && !submit->n_edits);
	keel_assert(need->is_own || need->rights);
	for (size_t i = 0; i < submit->n_messages; i++)
		keel_assert(is_same(need->mailbox, &submit->messages[i].mailbox));
	for (size_t i = 0; i < submit->n_deliveries; i++)
		keel_assert(is_same(need->mailbox, submit->deliveries[i].mailbox));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t site[STORE_ADDRESS_MAX] = "s@x";
	KEEL_CLEANUP(codec_memory_free) struct codec_memory memory = { 0 };
	const struct rights rights = { &(struct keel_buffer){ .data = site, .len = sizeof(site) },
				       &(struct store_account){ .id = { { 1 } } } };
	struct codec c = codec_reader(data, size, &memory);
	struct link_mail head = { 0 };
	union mail_request request;
	struct need need = { 0 };

	memset(&request, 0, sizeof(request));
	if (!rights_mail_decode(&c, &head, &request))
		return 0;
	if (!rights_mail_need(&request, &need))
		need_verify(&request, &need);
	if (rights_mail_check(&rights, &request))
		return 0;
	if (request.call.op == MAIL_OP_SUBMIT)
		submit_verify(&request.submit);
	if (request.call.op == MAIL_OP_LIST)
		keel_assert(request.list.account && request.list.rows);
	return 0;
}
