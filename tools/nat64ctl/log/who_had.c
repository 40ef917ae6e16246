// SPDX-License-Identifier: GPL-2.0-or-later
/* Who had an address and port at a time, from a log of recorder.c's. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/binding.h"
#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/log/history.h"
#include "tools/nat64ctl/log/logbook.h"
#include "tools/nat64ctl/prefix.h"

#define A_SECOND 1000

static void close_file(FILE **file)
{
	if (*file)
		fclose(*file);
}

/* A file that is not there tells nothing, which is no error. */
static int read_day(int folder, int64_t day, struct history *history, struct keel_buffer *error)
{
	char name[LOGBOOK_NAME_TEXT], line[RECORD_LINE_MAX + 1];
	const int fd = openat(folder, logbook_name(day, name), O_RDONLY | O_CLOEXEC);
	KEEL_CLEANUP(close_file) FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
	bool torn = false;
	struct record record;

	if (!file && fd < 0 && errno == ENOENT)
		return 0;
	if (!file) {
		keel_buffer_printf(error, "%s: %s", name, strerror(errno));
		return -errno;
	}
	while (fgets(line, sizeof(line), file)) {
		const size_t n = strlen(line);
		const bool whole = n && line[n - 1] == '\n';

		/* A line that is torn or too long is none, up to its newline. One that is being written ends the log. */
		if (!whole && feof(file))
			break;
		if (n == 1 && !torn)
			continue;
		if (whole && !torn && !record_parse(line, n - 1, &record))
			history_take(history, &record);
		else
			history_take_bad(history);
		torn = !whole;
	}
	if (!ferror(file))
		return 0;
	keel_buffer_printf(error, "cannot read %s", name);
	return -EIO;
}

static json_t *time_json(int64_t time, bool is_one)
{
	char text[RECORD_TIME_TEXT];

	return is_one ? json_string(record_time_show(time, text)) : json_null();
}

static json_t *holder_json(const struct history_holder *holder)
{
	const struct record_holding *holding = &holder->holding;
	char prefix[PREFIX_TEXT], ports[16];
	json_t *object;

	snprintf(ports, sizeof(ports), "%u-%u", holding->first, holding->last);
	object = json_pack("{s:s, s:s, s:s, s:o, s:o}", "instance", holder->name, "subscriber",
			   prefix6_show(&holding->host, holding->length, prefix), "ports", ports, "since",
			   time_json(holder->since, !holder->from_before), "until",
			   time_json(holder->until, !holder->open));
	if (object && holding->protocol != RECORD_ANY_PROTOCOL)
		json_object_set_new(object, "protocol", json_string(l4_name(holding->protocol)));
	return object;
}

static int show_json(const struct history *history)
{
	json_t *holders = json_array();

	for (const struct history_holder *at = history_next(history, NULL); at; at = history_next(history, at))
		json_array_append_new(holders, holder_json(at));
	holders = json_pack("{s:b, s:b, s:o, s:o, s:o}", "complete", history->complete && history->has_address,
			    "address-logged", history->has_address, "known-until",
			    time_json(history->silent_from, !history->complete && history->silent_from),
			    "known-again-from",
			    time_json(history->silent_until, !history->complete && history->silent_until), "holders",
			    holders);
	json_dumpf(holders, stdout, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
	putchar('\n');
	json_decref(holders);
	return 0;
}

static void show_holder(const struct history_holder *holder)
{
	const struct record_holding *holding = &holder->holding;
	char prefix[PREFIX_TEXT], since[RECORD_TIME_TEXT], until[RECORD_TIME_TEXT];

	printf("%s %s", holder->name, prefix6_show(&holding->host, holding->length, prefix));
	if (holding->protocol != RECORD_ANY_PROTOCOL)
		printf(" static, %s port %u", l4_name(holding->protocol), holding->host_port);
	printf(" since %s%s", record_time_show(holder->since, since), holder->from_before ? " or before" : "");
	printf(" until %s%s\n", record_time_show(holder->until, until), holder->open ? " at least" : "");
}

static void show_silence(const struct history *history)
{
	char time[RECORD_TIME_TEXT];

	printf("unknown: the log has no records ");
	if (history->silent_from)
		printf("from %s ", record_time_show(history->silent_from, time));
	if (history->silent_until)
		printf("to %s\n", record_time_show(history->silent_until, time));
	else if (history->silent_from)
		printf("on\n");
	else
		printf("of that day\n");
}

static void show_text(const struct history *history)
{
	const struct history_holder *at = history_next(history, NULL);
	char address[INET_ADDRSTRLEN];

	if (history->complete && !history->has_address)
		printf("unknown: %s is not in the log around that time; the log has the addresses of pool4, not those "
		       "after source NAT\n",
		       inet_ntop(AF_INET, &history->query.address, address, sizeof(address)));
	else if (!at && history->complete)
		puts("nobody");
	for (; at; at = history_next(history, at))
		show_holder(at);
	if (!history->complete)
		show_silence(history);
}

static int read_query(char **operands, int n, struct history_query *out, struct keel_buffer *error)
{
	struct history_query query = { .protocol = RECORD_ANY_PROTOCOL };
	int ret = parse_end(operands[0], AF_INET, &query.address, &query.port, error);

	if (!ret && n > 2)
		ret = parse_l4(operands[2], &query.protocol, error);
	if (ret)
		return ret;
	if (record_time_parse(operands[1], strlen(operands[1]), &query.from)) {
		keel_buffer_printf(error,
				   "invalid time '%s': give the seconds and the time zone, as in "
				   "2026-11-30T20:16:34Z, 2026-11-30T21:16:34+01:00 or @1796069794",
				   operands[1]);
		return -EINVAL;
	}
	query.until = query.from + A_SECOND;
	*out = query;
	return 0;
}

int run_log_who_had(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		    struct keel_buffer *error)
{
	KEEL_AUTO_FREE struct history *history = malloc(sizeof(*history));
	struct history_query query;
	KEEL_AUTO_CLOSE int folder = -1;
	int ret = history ? read_query(operands + 1, n - 1, &query, error) : -ENOMEM;

	if (ret)
		return ret;
	folder = open(operands[0], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (folder < 0) {
		keel_buffer_printf(error, "%s: %s", operands[0], strerror(errno));
		return -errno;
	}
	history_begin(history, &query);
	/* The day before tells what a day begins with; the day after, what was held over its end. */
	for (int64_t day = query.from / RECORD_DAY - 1; !ret && day <= query.until / RECORD_DAY + 1; day++)
		ret = read_day(folder, day, history, error);
	if (ret)
		return ret;
	history_end(history);
	if (given->json)
		show_json(history);
	else
		show_text(history);
	if (!history->has_address)
		return EXIT_UNKNOWN;
	return history->complete || history_next(history, NULL) ? 0 : EXIT_UNKNOWN;
}
