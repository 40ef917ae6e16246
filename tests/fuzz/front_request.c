// SPDX-License-Identifier: GPL-2.0-or-later
/* Each input as a front's call of the mail interface. What the rights allow never reaches beyond a delivery. */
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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t site[STORE_ADDRESS_MAX] = "s@x";
	KEEL_CLEANUP(codec_memory_free) struct codec_memory memory = { 0 };
	const struct rights rights = { &(struct keel_buffer){ .data = site, .len = sizeof(site) },
				       &(struct store_account){ .id = { { 1 } } } };
	struct codec c = codec_reader(data, size, &memory);
	struct link_mail head = { 0 };
	union mail_request request;

	memset(&request, 0, sizeof(request));
	if (!rights_mail_decode(&c, &head, &request) || rights_mail_check(&rights, &request))
		return 0;
	if (request.call.op == MAIL_OP_SUBMIT)
		submit_verify(&request.submit);
	if (request.call.op == MAIL_OP_LIST)
		keel_assert(request.list.account && request.list.rows);
	return 0;
}
