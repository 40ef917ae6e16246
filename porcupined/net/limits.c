// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/limits.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

#define SLOTS 4096 /* hash chains */
#define MINUTE 60000

struct guest {
	struct guest *next;
	uint64_t key;
	uint64_t sessions;
	struct {
		uint64_t spent; /* milliseconds of the kind's minute */
		uint64_t time;  /* when spent was right */
	} of[LIMITS_KINDS];
};

struct limits {
	pthread_mutex_t lock;
	size_t guests; /* entries */
	uint64_t now;  /* the latest time that anybody named */
	struct guest *slots[SLOTS];
};

int limits_new(struct limits **out)
{
	struct limits *l = calloc(1, sizeof(*l));

	if (!l)
		return -ENOMEM;
	pthread_mutex_init(&l->lock, NULL);
	*out = l;
	return 0;
}

void limits_free(struct limits **at)
{
	struct limits *l = keel_take(*at);

	if (!l)
		return;
	for (size_t i = 0; i < SLOTS; i++)
		while (l->slots[i]) {
			struct guest *g = l->slots[i];

			l->slots[i] = g->next;
			free(g);
		}
	pthread_mutex_destroy(&l->lock);
	free(l);
}

static struct guest **slot_of(struct limits *l, uint64_t key)
{
	return &l->slots[(key * 0x9e3779b97f4a7c15u) >> 52];
}

static struct guest *find(struct limits *l, uint64_t key)
{
	struct guest *g = *slot_of(l, key);

	while (g && g->key != key)
		g = g->next;
	return g;
}

/* Finds or creates the entry; NULL if memory is short. */
static struct guest *guest_get(struct limits *l, uint64_t key)
{
	struct guest **slot = slot_of(l, key), *g = find(l, key);

	if (g)
		return g;
	g = malloc(sizeof(*g));
	if (g) {
		*g = (struct guest){ .next = *slot, .key = key };
		*slot = g;
		l->guests++;
	}
	return g;
}

static bool session_add(struct limits *l, uint64_t key, uint64_t each)
{
	struct guest *g = guest_get(l, key);

	if (!g || (each && g->sessions >= each))
		return false;
	g->sessions++;
	return true;
}

bool limits_enter(struct limits *l, uint64_t key, uint64_t each)
{
	bool good;

	pthread_mutex_lock(&l->lock);
	good = session_add(l, key, each);
	pthread_mutex_unlock(&l->lock);
	return good;
}

static bool has_spent(const struct guest *g, uint64_t now)
{
	for (int kind = 0; kind < LIMITS_KINDS; kind++)
		if (g->of[kind].spent && now - g->of[kind].time < MINUTE)
			return true;
	return false;
}

/* Drops entries of the chain that say nothing any more. What an absent guest has spent is kept until it is a minute old. */
static void sweep(struct limits *l, struct guest **at, uint64_t now)
{
	while (*at) {
		struct guest *g = *at;

		if (g->sessions || has_spent(g, now)) {
			at = &g->next;
			continue;
		}
		*at = g->next;
		l->guests--;
		free(g);
	}
}

static void session_remove(struct limits *l, uint64_t key)
{
	struct guest *g = find(l, key);

	g->sessions--;
	/* no clock here: what has spent goes a minute after that, when somebody of the chain sends or leaves */
	if (!g->sessions && !has_spent(g, l->now))
		sweep(l, slot_of(l, key), l->now);
}

void limits_leave(struct limits *l, uint64_t key)
{
	pthread_mutex_lock(&l->lock);
	session_remove(l, key);
	pthread_mutex_unlock(&l->lock);
}

static uint64_t rate_cost(uint64_t per_minute)
{
	return per_minute < MINUTE ? MINUTE / per_minute : 1;
}

/* Takes one more, or only looks whether that could be. */
static bool ask(struct limits *l, uint64_t key, enum limits_kind kind, uint64_t now, uint64_t per_minute, bool take)
{
	struct guest *g;
	uint64_t past, cost;
	bool good;

	if (!per_minute)
		return true;
	pthread_mutex_lock(&l->lock);
	/* another loop may have looked at the clock later and come here first */
	l->now = now = now > l->now ? now : l->now;
	sweep(l, slot_of(l, key), now);
	g = take ? guest_get(l, key) : find(l, key);
	if (!g) {
		pthread_mutex_unlock(&l->lock);
		return !take;
	}
	past = now - g->of[kind].time;
	g->of[kind].spent = g->of[kind].spent > past ? g->of[kind].spent - past : 0;
	g->of[kind].time = now;
	cost = rate_cost(per_minute);
	good = g->of[kind].spent + cost <= MINUTE;
	if (good && take)
		g->of[kind].spent += cost;
	pthread_mutex_unlock(&l->lock);
	return good;
}

bool limits_take(struct limits *l, uint64_t key, enum limits_kind kind, uint64_t now, uint64_t per_minute)
{
	return ask(l, key, kind, now, per_minute, true);
}

void limits_refund(struct limits *l, uint64_t key, enum limits_kind kind, uint64_t per_minute)
{
	const uint64_t cost = per_minute ? rate_cost(per_minute) : 0;
	struct guest *g;

	pthread_mutex_lock(&l->lock);
	g = find(l, key);
	if (g)
		g->of[kind].spent -= g->of[kind].spent < cost ? g->of[kind].spent : cost;
	pthread_mutex_unlock(&l->lock);
}

bool limits_left(struct limits *l, uint64_t key, enum limits_kind kind, uint64_t now, uint64_t per_minute)
{
	return ask(l, key, kind, now, per_minute, false);
}
