// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/rate.h"

#include <stdlib.h>

#include "porcupined/front/process/core.h"
#include "tools/lib/keel/cleanup.h"

struct rate_reservation {
	struct core_call call;
	uint64_t key;
	bool is_answered, is_held;
};

static struct keel_buffer request_make(uint64_t key, bool is_refund)
{
	struct keel_buffer request = { 0 };

	keel_buffer_le64(&request, key);
	keel_buffer_putc(&request, is_refund);
	return request;
}

static void reservation_answer(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	struct rate_reservation *reservation = KEEL_CONTAINER_OF(call, struct rate_reservation, call);

	reservation->is_answered = true;
	reservation->is_held = result > 0;
}

/* The answer precedes that of the look-up, but a recipient may have needed none. */
static bool reservation_is_held(struct rate_reservation *reservation)
{
	if (!reservation)
		return false;
	if (!reservation->is_answered)
		core_await(&reservation->is_answered);
	return reservation->is_held;
}

struct rate_reservation *rate_reserve(uint64_t key)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer request = request_make(key, false);
	KEEL_AUTO_FREE struct rate_reservation *reservation = malloc(sizeof(*reservation));

	if (!reservation)
		return NULL;
	*reservation = (struct rate_reservation){ .call.done = reservation_answer, .key = key };
	if (core_send(LINK_MESSAGE_RATE, &request, &reservation->call))
		return NULL;
	return keel_take(reservation);
}

bool rate_take(struct rate_reservation *reservation, uint64_t key)
{
	struct keel_buffer request;

	if (reservation_is_held(reservation)) {
		reservation->is_held = false;
		return true;
	}
	request = request_make(key, false);
	return core_ask(LINK_MESSAGE_RATE, &request, NULL) > 0;
}

void rate_release(struct rate_reservation **at)
{
	KEEL_AUTO_FREE struct rate_reservation *reservation = keel_take(*at);
	struct keel_buffer request;

	if (!reservation_is_held(reservation))
		return;
	request = request_make(reservation->key, true);
	core_send(LINK_MESSAGE_RATE, &request, NULL);
}
