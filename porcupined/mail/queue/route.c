// SPDX-License-Identifier: GPL-2.0-or-later
/* When, and where to. */
#include <strings.h>

#include "porcupined/mail/queue/queue.h"

uint64_t queue_pause(unsigned attempts, uint64_t first, uint64_t most, uint32_t random)
{
	uint64_t pause = first < most ? first : most;

	while (attempts-- > 1 && pause < most)
		pause = pause + pause / 2 + 1 < most ? pause + pause / 2 + 1 : most;
	return pause - pause / 5 * (random & 0xff) / 256;
}

bool queue_route_null(const struct queue_exchange *list, size_t n)
{
	return n == 1 && (!*list[0].name || !strcmp(list[0].name, "."));
}

static uint32_t draw(uint32_t *random, size_t below)
{
	*random = *random * 1664525 + 1013904223;
	return (*random >> 8) % (uint32_t)below;
}

static void swap(struct queue_exchange *a, struct queue_exchange *b)
{
	const struct queue_exchange c = *a;

	*a = *b;
	*b = c;
}

static bool same_name(const char *a, const char *b)
{
	const size_t n = strlen(b);

	/* one may end in the root's dot */
	return n && !strncasecmp(a, b, n) && (!a[n] || (a[n] == '.' && !a[n + 1]));
}

size_t queue_route(struct queue_exchange *list, size_t n, const char *hostname, uint32_t random)
{
	uint32_t ours = UINT32_MAX;

	for (size_t i = n; i > 1; i--)
		swap(&list[i - 1], &list[draw(&random, i)]);
	/* a few: by insertion, which leaves equals as chance had them */
	for (size_t i = 1; i < n; i++)
		for (size_t k = i; k && list[k].preference < list[k - 1].preference; k--)
			swap(&list[k], &list[k - 1]);
	for (size_t i = 0; i < n && ours == UINT32_MAX; i++)
		if (same_name(list[i].name, hostname))
			ours = list[i].preference;
	while (n && list[n - 1].preference >= ours)
		n--;
	return n;
}
