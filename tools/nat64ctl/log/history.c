// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/history.h"

#include <string.h>

#define CLOCK_BACK 1000 /* ms by which a line may seem to be before another */

void history_begin(struct history *history, const struct history_query *query)
{
	memset(history, 0, sizeof(*history));
	history->query = *query;
}

/* ---- what is known ---------------------------------------------------------------------------------------- */

/* All was known from known_since up to this time. */
static void close_span(struct history *history, int64_t end)
{
	if (history->known_since <= history->query.from && end >= history->query.until)
		history->complete = true;
	if (history->known_since <= history->query.from && end > history->silent_from)
		history->silent_from = end;
}

/* From this time on nothing is known: whoever holds something may go, and others come. */
static void lose(struct history *history, int64_t time)
{
	if (!history->known)
		return;
	close_span(history, time);
	history->known = false;
	for (unsigned i = 0; i < history->count; i++) {
		struct history_holder *holder = &history->holders[i];

		if (holder->open && !holder->unlisted)
			holder->until = time > holder->since ? time : holder->since;
	}
}

/* A list of all that is held begins. */
static void list(struct history *history)
{
	for (unsigned i = 0; i < history->count; i++)
		history->holders[i].unlisted = history->holders[i].open;
}

/* What the list had not has ended, nobody knows when. */
static void know(struct history *history, int64_t time)
{
	for (unsigned i = 0; i < history->count; i++)
		if (history->holders[i].unlisted)
			history->holders[i].open = history->holders[i].unlisted = false;
	if (history->known)
		return;
	history->known = true;
	history->known_since = time;
	if (time > history->query.from && !history->silent_until)
		history->silent_until = time;
}

/* ---- who holds it --------------------------------------------------------------------------------------- */

static bool matches(const struct history_query *query, const struct record_holding *holding)
{
	/* A port forward on 0.0.0.0 holds its port on every address of the router. */
	const bool has_address = holding->pool.s_addr == query->address.s_addr || !holding->pool.s_addr;

	return has_address && query->port >= holding->first && query->port <= holding->last &&
	       (holding->protocol == RECORD_ANY_PROTOCOL || query->protocol == RECORD_ANY_PROTOCOL ||
		holding->protocol == query->protocol);
}

/* The newest with this id that has not ended. */
static struct history_holder *find(struct history *history, const struct record *record)
{
	for (unsigned i = history->count; i--;) {
		struct history_holder *holder = &history->holders[i];

		if (holder->open && holder->instance == record->instance && holder->holding.id == record->holding.id)
			return holder;
	}
	return NULL;
}

static struct history_holder *make_room(struct history *history)
{
	unsigned away = 0;

	if (history->count < HISTORY_HOLDERS_MAX)
		return &history->holders[history->count++];
	/* Nobody asks for those of after the query's time: the last gives way. Else one that ended before it. */
	if (history->holders[HISTORY_HOLDERS_MAX - 1].since >= history->query.until)
		return &history->holders[HISTORY_HOLDERS_MAX - 1];
	while (away < HISTORY_HOLDERS_MAX - 1 &&
	       (history->holders[away].open || history->holders[away].until >= history->query.from))
		away++;
	memmove(&history->holders[away], &history->holders[away + 1],
		(HISTORY_HOLDERS_MAX - 1 - away) * sizeof(*history->holders));
	return &history->holders[HISTORY_HOLDERS_MAX - 1];
}

static bool holder_is_same(const struct history_holder *holder, const struct record *record)
{
	const struct record_holding *old = &holder->holding, *new = &record->holding;

	if (strcmp(holder->name, record->name) != 0 || memcmp(&old->host, &new->host, sizeof(old->host)) != 0)
		return false;
	return old->length == new->length && old->protocol == new->protocol && old->host_port == new->host_port;
}

static void hold(struct history *history, const struct record *record)
{
	struct history_holder *holder;

	history->has_address |= record->holding.pool.s_addr == history->query.address.s_addr;
	if (!matches(&history->query, &record->holding))
		return;
	history->has_address = true;
	holder = find(history, record);
	/* Ids start again when the module is loaded, so after a reboot another subscriber can have this one. */
	if (holder && holder_is_same(holder, record)) { /* listed again */
		holder->until = record->time;
		holder->unlisted = false;
		return;
	}
	holder = make_room(history);
	*holder = (struct history_holder){ .instance = record->instance,
					   .holding = record->holding,
					   .since = record->time,
					   .until = record->time,
					   .from_before = record->kind == RECORD_HELD,
					   .open = true };
	memcpy(holder->name, record->name, sizeof(holder->name));
}

static void end_one(struct history *history, const struct record *record)
{
	struct history_holder *holder = find(history, record);

	if (!holder)
		return;
	holder->until = record->time;
	holder->open = holder->unlisted = false;
}

static void end_all(struct history *history, const struct record *record)
{
	for (unsigned i = 0; i < history->count; i++) {
		struct history_holder *holder = &history->holders[i];

		if (holder->open && holder->instance == record->instance) {
			holder->until = record->time;
			holder->open = holder->unlisted = false;
		}
	}
}

/* Time goes on for those that hold something. */
static void go_on(struct history *history, int64_t time)
{
	for (unsigned i = 0; history->known && i < history->count; i++)
		if (history->holders[i].open && !history->holders[i].unlisted)
			history->holders[i].until = time;
}

void history_take(struct history *history, const struct record *record)
{
	if (history->last && record->time < history->last - CLOCK_BACK)
		lose(history, history->last);
	switch (record->kind) {
	case RECORD_START:
	case RECORD_STOP:
		lose(history, record->kind == RECORD_STOP ? record->time : history->last);
		list(history);
		break;
	case RECORD_GAP:
		lose(history, record->since < record->time ? record->since : record->time);
		list(history);
		break;
	case RECORD_ROLL:
		list(history);
		break;
	case RECORD_READY:
		know(history, record->time);
		break;
	case RECORD_HELD:
	case RECORD_BEGUN:
		hold(history, record);
		break;
	case RECORD_ENDED:
		end_one(history, record);
		break;
	case RECORD_REMOVED:
		end_all(history, record);
		break;
	case RECORD_ALIVE:
		break;
	}
	history->last = record->time;
	go_on(history, record->time);
}

void history_take_bad(struct history *history)
{
	lose(history, history->last);
}

void history_end(struct history *history)
{
	if (history->known)
		close_span(history, history->last);
}

const struct history_holder *history_next(const struct history *history, const struct history_holder *after)
{
	for (size_t i = after ? (size_t)(after - history->holders) + 1 : 0; i < history->count; i++) {
		const struct history_holder *holder = &history->holders[i];

		if (holder->since < history->query.until && holder->until >= history->query.from)
			return holder;
	}
	return NULL;
}
