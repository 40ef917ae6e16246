// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/verification/sender_check.h"

#include <stdio.h>
#include <stdlib.h>

#include "porcupined/filter/origin/answers.h"
#include "porcupined/filter/origin/origin.h"
#include "porcupined/front/inbound/verification/dns_round.h"
#include "porcupined/front/process/service.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define CHECKS_MAX 64 /* at once; the verdict needs only a sample */
#define DEADLINE_MS 20000
#define QUERIES_MAX 120 /* SPF may need 111 */
#define ANSWER_BYTES_MAX (64u << 10)

struct sender_check {
	struct dns_round round;
	struct origin origin;
	struct keel_buffer mail; /* encoded */
};

static _Atomic unsigned checks;

static void check_free(struct sender_check *check)
{
	json_decref(check->round.answers);
	keel_buffer_free(&check->mail);
	free(check);
	checks--;
}

static void check_report(const struct sender_check *check, enum turned_away_proof proof)
{
	struct codec reader = codec_reader(check->mail.data, check->mail.len, NULL);
	struct turned_away mail = { 0 };

	turned_away_code(&reader, &mail);
	mail.proof = proof;
	if (codec_ok(&reader))
		core_turned_away_note(&mail);
}

static void check_advance(struct dns_round *round, bool is_cancelled)
{
	struct sender_check *check = KEEL_CONTAINER_OF(round, struct sender_check, round);
	const struct origin *origin = &check->origin;
	const struct spf_query query = {
		.address = origin->address, .domain = origin->domain, .local = origin->local, .helo = origin->helo
	};
	enum spf_result result;

	if (is_cancelled || round->loop->draining) {
		check_free(check);
		return;
	}
	do
		result = spf_evaluate(round->answers, &query).result;
	while (dns_round_recall(round));
	if (zone_has_queries(round->answers)) {
		dns_round_start(round);
		return;
	}
	if (result == SPF_PASS)
		check_report(check, TURNED_AWAY_PROVEN);
	else if (result == SPF_TEMPERROR)
		check_report(check, TURNED_AWAY_UNRESOLVED);
	check_free(check);
}

static void gateways_skip(struct origin *origin, const struct connection *c, const struct keel_buffer *header)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer fields = { 0 };

	/* The parser skips the first field as this node's own, which a header that is being received lacks. */
	keel_buffer_puts(&fields, "Received: here\r\n");
	keel_buffer_append(&fields, header->data, header->len);
	origin_gateways_skip(origin, fields.data, fields.len, &c->rules->verify.gateways);
}

void sender_check_start(const struct connection *c, const char *helo, const struct keel_buffer *header,
			const struct turned_away *mail)
{
	struct sender_check *check = checks < CHECKS_MAX ? calloc(1, sizeof(*check)) : NULL;
	struct turned_away copy = *mail;
	struct origin *origin;
	struct codec writer;

	if (!check)
		return;
	checks++;
	check->round = (struct dns_round){ .loop = c->loop,
					   .answers = json_object(),
					   .deadline_ms = loop_monotonic_ms() + DEADLINE_MS,
					   .queries_left = QUERIES_MAX,
					   .bytes_left = ANSWER_BYTES_MAX,
					   .done = check_advance };
	writer = codec_writer(&check->mail);
	turned_away_code(&writer, &copy);
	origin = &check->origin;
	snprintf(origin->address, sizeof(origin->address), "%.*s", (int)strcspn(c->peer, "%"), c->peer);
	snprintf(origin->helo, sizeof(origin->helo), "%s", helo);
	if (header)
		gateways_skip(origin, c, header);
	origin_sender_set(origin, mail->sender);
	if (check->round.answers && !check->mail.failed && *origin->address)
		check_advance(&check->round, false);
	else
		check_free(check);
}
