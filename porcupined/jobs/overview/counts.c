// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/overview/counts.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "tools/lib/keel/number.h"

#define PERIOD_HOURS 24
#define NUMBER_MAX (1LL << 40) /* of a count or a time, so that sums cannot overflow */
#define RUNS_MAX 1000 /* of a node that keeps restarting; beyond it, the oldest runs without mail are dropped */

static json_int_t number_get(const json_t *value)
{
	return MIN(MAX(json_integer_value(value), 0), NUMBER_MAX);
}

static const char *run_node(const json_t *run)
{
	return json_string_value(json_object_get(run, "node"));
}

static json_int_t run_time(const json_t *run, const char *key)
{
	return number_get(json_object_get(run, key));
}

int64_t counts_since(int64_t now)
{
	return (now / COUNTS_HOUR - (PERIOD_HOURS - 1)) * COUNTS_HOUR;
}

/* Returns 0 for a malformed key. */
static int64_t hour_start(const char *key)
{
	uint64_t start;

	return keel_number_parse(key, KEEL_DECIMAL, NUMBER_MAX, &start) ? 0 : (int64_t)start;
}

/* The next hour counts too, since another node's clock may be slightly ahead. */
static bool time_is_counted(int64_t time, int64_t now)
{
	return time >= counts_since(now) && time <= now + COUNTS_HOUR;
}

/* An idle run is stored only once an hour, so it may have lasted an hour beyond its time. */
static bool run_is_recent(const json_t *run, int64_t now)
{
	return run_time(run, "seen") + COUNTS_HOUR >= counts_since(now);
}

static json_t *row_get(json_t *run, const char *hour)
{
	json_t *hours = json_object_get(run, "hours");

	if (!json_object_get(hours, hour))
		json_object_set_new(hours, hour, json_pack("[i, i, i, i, i, i]", 0, 0, 0, 0, 0, 0));
	return json_object_get(hours, hour);
}

/* ---- one run ---- */

json_t *counts_run_new(const char *node, bool is_late, int64_t now)
{
	return json_pack("{s:s, s:I, s:I, s:b, s:{}}", "node", node, "seen", (json_int_t)now, "late",
			 (json_int_t)(is_late ? now : 0), "closed", false, "hours");
}

static bool run_seen_set(json_t *run, json_int_t seen)
{
	const bool is_new_hour = run_time(run, "seen") / COUNTS_HOUR != seen / COUNTS_HOUR;

	json_object_set_new(run, "seen", json_integer(seen));
	return is_new_hour;
}

bool counts_run_add(json_t *run, const uint64_t amounts[COUNT_KINDS], int64_t now)
{
	const bool has_stepped_back = now + COUNTS_HOUR < run_time(run, "seen");
	bool changed = run_seen_set(run, now);
	char hour[24];

	/* While the clock was ahead, the counts of the real period have expired. */
	if (has_stepped_back)
		json_object_set_new(run, "late", json_integer(now));
	snprintf(hour, sizeof(hour), "%lld", (long long)(now - now % COUNTS_HOUR));
	for (size_t kind = 0; kind < COUNT_KINDS; kind++) {
		json_t *count;

		if (!amounts[kind])
			continue;
		count = json_array_get(row_get(run, hour), kind);
		json_integer_set(count, number_get(count) + (json_int_t)MIN(amounts[kind], NUMBER_MAX));
		changed = true;
	}
	return changed;
}

void counts_run_close(json_t *run)
{
	json_object_set_new(run, "closed", json_true());
}

static bool run_merge(json_t *run, json_t *other)
{
	bool changed = run_seen_set(run, MAX(run_time(run, "seen"), run_time(other, "seen")));
	const char *hour;
	json_t *row;

	if (json_is_true(json_object_get(other, "closed")) && !json_is_true(json_object_get(run, "closed"))) {
		counts_run_close(run);
		changed = true;
	}
	json_object_set_new(run, "late", json_integer(run_time(other, "late")));
	json_object_foreach(json_object_get(other, "hours"), hour, row) {
		for (size_t kind = 0; kind < COUNT_KINDS; kind++) {
			json_t *count = json_array_get(row_get(run, hour), kind);

			if (number_get(json_array_get(row, kind)) <= number_get(count))
				continue;
			json_integer_set(count, number_get(json_array_get(row, kind)));
			changed = true;
		}
	}
	return changed;
}

/* ---- tables ---- */

bool counts_merge(json_t *table, json_t *other, const char *node)
{
	bool changed = false;
	const char *id;
	json_t *run;

	json_object_foreach(other, id, run) {
		if (!run_node(run) || (node && strcmp(run_node(run), node) != 0))
			continue;
		if (!json_object_get(table, id))
			json_object_set_new(table, id, counts_run_new(run_node(run), false, 0));
		changed |= run_merge(json_object_get(table, id), run);
	}
	return changed;
}

void counts_expire(json_t *table, int64_t now)
{
	const char *id, *hour;
	void *next_run, *next_hour;
	json_t *run, *row;

	json_object_foreach_safe(table, next_run, id, run) {
		json_t *hours = json_object_get(run, "hours");

		/* Future hours stay, since this node's clock may be behind for a while. */
		json_object_foreach_safe(hours, next_hour, hour, row)
			if (hour_start(hour) < counts_since(now))
				json_object_del(hours, hour);
		if (!json_object_size(hours) && (!run_is_recent(run, now) || json_object_size(table) > RUNS_MAX))
			json_object_del(table, id);
	}
}

void counts_sum(json_t *table, int64_t now, json_int_t totals[COUNT_KINDS])
{
	const char *id, *hour;
	json_t *run, *row;

	memset(totals, 0, COUNT_KINDS * sizeof(*totals));
	json_object_foreach(table, id, run) {
		json_object_foreach(json_object_get(run, "hours"), hour, row) {
			if (!time_is_counted(hour_start(hour), now))
				continue;
			for (size_t kind = 0; kind < COUNT_KINDS; kind++)
				totals[kind] = MIN(totals[kind] + number_get(json_array_get(row, kind)), NUMBER_MAX);
		}
	}
}

int64_t counts_last_seen(json_t *table, const char *node)
{
	int64_t last = 0;
	const char *id;
	json_t *run;

	json_object_foreach(table, id, run)
		if (!strcmp(run_node(run), node))
			last = MAX(last, run_time(run, "seen"));
	return last;
}

void counts_gaps_find(json_t *table, const json_t *running, int64_t now, json_t *gaps)
{
	const char *id;
	json_t *run;

	json_object_foreach(table, id, run)
		if (time_is_counted(run_time(run, "late"), now) && !json_object_get(gaps, run_node(run)))
			json_object_set_new(gaps, run_node(run), json_string("has not counted for the whole period"));
	json_object_foreach(table, id, run) {
		const bool is_cut = !json_is_true(json_object_get(run, "closed")) && !json_object_get(running, id);
		const bool is_in_period = run_is_recent(run, now) && run_time(run, "seen") <= now + COUNTS_HOUR;

		if (is_cut && is_in_period && !json_object_get(gaps, run_node(run)))
			json_object_set_new(
				gaps, run_node(run),
				json_string("has crashed or left, and may have lost a minute of its counts"));
	}
}
