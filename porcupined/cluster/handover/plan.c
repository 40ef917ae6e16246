// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/handover/plan.h"

#include <errno.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

/* In the order of their entries. Copies are adjacent, so that a destination stores their body once. */
enum course { COURSE_LOCAL, COURSE_COPY, COURSE_REFERENCE, COURSE_OWN, COURSES };

int handover_label_append(struct keel_buffer *out, const struct handover_label *label)
{
	uint8_t bytes[HANDOVER_LABEL_LENGTH / 2] = { [16] = (uint8_t)(label->bucket >> 8),
						     (uint8_t)label->bucket,
						     (uint8_t)(label->peer >> 8),
						     (uint8_t)label->peer };
	char text[HANDOVER_LABEL_LENGTH + 1];

	memcpy(bytes, &label->account, sizeof(label->account));
	keel_hex_encode(bytes, sizeof(bytes), text);
	return keel_buffer_append(out, text, HANDOVER_LABEL_LENGTH);
}

bool handover_label_parse(struct handover_label *label, const char *text, size_t len)
{
	uint8_t bytes[HANDOVER_LABEL_LENGTH / 2];
	char canonical[HANDOVER_LABEL_LENGTH + 1];

	if (len < HANDOVER_LABEL_LENGTH || keel_hex_decode(text, sizeof(bytes), bytes))
		return false;
	/* A label has one spelling, in lower case. */
	keel_hex_encode(bytes, sizeof(bytes), canonical);
	if (memcmp(text, canonical, HANDOVER_LABEL_LENGTH) != 0)
		return false;
	memcpy(&label->account, bytes, sizeof(label->account));
	label->bucket = (uint16_t)(bytes[16] << 8 | bytes[17]);
	label->peer = (uint16_t)(bytes[18] << 8 | bytes[19]);
	return label->bucket < STORE_BUCKETS && (label->peer < STORE_BUCKETS || label->peer == HANDOVER_NO_BUCKET);
}

static bool holder_has(const struct handover_holder *holder, uint16_t bucket)
{
	return bucket >= holder->first && bucket <= holder->last;
}

/* The only shard keeps the queue's account, as a lone node does. */
static bool holder_has_queue(const struct handover_holder *holder)
{
	return holder->first || holder->last < STORE_BUCKETS - 1;
}

static bool delivery_is_unchanged(const struct handover_holder *holder, const struct store_delivery *delivery)
{
	if (delivery->queued)
		return !holder_has_queue(holder) && !store_id_is_zero(&delivery->account);
	return holder_has(holder, delivery->bucket);
}

static enum course delivery_course(const struct handover_holder *holder, const struct store_delivery *delivery,
				   size_t n)
{
	if (delivery->queued || holder_has(holder, delivery->bucket))
		return delivery->message ? COURSE_OWN : COURSE_LOCAL;
	return holder->refers && n <= HANDOVER_REFERENCES_MAX && holder->refers(holder, delivery->bucket)
		       ? COURSE_REFERENCE
		       : COURSE_COPY;
}

/* Adds an entry of a hidden account. Its text is appended to plan->texts, and delivered_to is left NULL. */
static void plan_add_labelled(struct handover_plan *plan, struct store_delivery entry, enum store_hidden kind,
			      uint16_t bucket, uint16_t peer)
{
	handover_label_append(&plan->texts, &(struct handover_label){ entry.account, entry.bucket, peer });
	keel_buffer_append(&plan->texts, entry.delivered_to, strlen(entry.delivered_to) + 1);
	entry.account = store_hidden_id(kind, bucket);
	entry.bucket = bucket;
	entry.delivered_to = NULL;
	keel_buffer_append(&plan->rows, &entry, sizeof(entry));
	plan->handovers++;
}

static void plan_add(struct handover_plan *plan, const struct handover_holder *holder, struct store_delivery delivery,
		     enum course course)
{
	if (course == COURSE_REFERENCE)
		plan_add_labelled(plan, delivery, STORE_HOLDS, holder->bucket, holder->first);
	if (course == COURSE_COPY || course == COURSE_REFERENCE) {
		plan_add_labelled(plan, delivery, STORE_OUTBOX, holder->first,
				  course == COURSE_REFERENCE ? holder->bucket : HANDOVER_NO_BUCKET);
		return;
	}
	if (delivery.queued && holder_has_queue(holder)) {
		delivery.account = store_hidden_id(STORE_QUEUE, holder->first);
		delivery.bucket = holder->first;
	} else if (delivery.queued && holder->queue) {
		delivery.account = holder->queue->id;
		delivery.bucket = holder->queue->bucket;
	}
	keel_buffer_append(&plan->rows, &delivery, sizeof(delivery));
	plan->local += course == COURSE_LOCAL;
}

static int plan_finish(struct handover_plan *plan)
{
	struct store_delivery *rows = (struct store_delivery *)(void *)plan->rows.data;
	const char *text = (const char *)plan->texts.data;

	if (plan->rows.failed || plan->texts.failed)
		return -ENOMEM;
	plan->deliveries = rows;
	plan->n = plan->rows.len / sizeof(*rows);
	/* Only now has the memory of the texts stopped moving. */
	for (size_t i = plan->local; text && i < plan->local + plan->handovers; i++) {
		rows[i].delivered_to = text;
		text += strlen(text) + 1;
	}
	return 0;
}

int handover_plan_build(struct handover_plan *plan, const struct handover_holder *holder,
			const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer courses = { 0 };
	size_t unchanged = 0;

	handover_plan_free(plan);
	while (unchanged < n && delivery_is_unchanged(holder, &deliveries[unchanged]))
		unchanged++;
	if (unchanged == n) {
		plan->deliveries = deliveries;
		plan->n = plan->local = n;
		return 0;
	}
	if (!holder_has_queue(holder) && !holder->queue)
		return -EREMOTE;
	for (size_t i = 0; i < n; i++)
		if (keel_buffer_putc(&courses, delivery_course(holder, &deliveries[i], n)))
			return -ENOMEM;
	for (enum course course = 0; course < COURSES; course++)
		for (size_t i = 0; i < n; i++)
			if (courses.data[i] == course)
				plan_add(plan, holder, deliveries[i], course);
	return plan_finish(plan);
}

void handover_plan_free(struct handover_plan *plan)
{
	keel_buffer_free(&plan->rows);
	keel_buffer_free(&plan->texts);
	*plan = (struct handover_plan){ 0 };
}
