// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Records who has which addresses and ports. It listens to the group "blocks", asks for all that is there, and takes what changes from then on. When
 * events are lost the log says since when, and it asks for all again.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/nat64ctl/arrival.h"
#include "tools/nat64ctl/log/holding.h"
#include "tools/nat64ctl/log/logbook.h"

#define QUIET 1000         /* ms without an event after which a missing one is not waited for */
#define ALIVE_EVERY 60000  /* ms */
#define WRITE_EVERY 1000   /* ms */
#define WRITE_AT 65536     /* octets */
#define CLOCK_BACK 1000    /* ms that the clock may be set back unnoticed */
#define RECORDER_ROOM 8192 /* KiB */

struct recorder {
	struct logbook book;
	struct keel_netlink asking; /* another socket than the one that listens */
	struct keel_buffer *error;
	struct arrival arrival;
	uint32_t listed;            /* events up to this number were in the last list already */
	int64_t now, written, said; /* ms */
	int64_t sure;               /* up to here no event is missing */
};

/* The clock may be set back a little: lines stay in order. True: it was set back more. */
static bool tick(struct recorder *recorder)
{
	const int64_t now = (int64_t)keel_clock_ms(CLOCK_REALTIME);

	if (now < recorder->now - CLOCK_BACK) {
		recorder->now = now;
		return true;
	}
	if (now > recorder->now)
		recorder->now = now;
	return false;
}

static void say(struct recorder *recorder, enum record_kind kind)
{
	const struct record record = { .time = recorder->now, .kind = kind };

	logbook_put(&recorder->book, &record);
	recorder->said = recorder->now;
}

/* ---- from messages to lines ------------------------------------------------------------------------------- */

static const struct {
	bool is_one, holds;
	enum record_kind kind;
} lines[] = {
	[OSNC_NAT64_EVENT_INSTANCE_REMOVED] = { true, false, RECORD_REMOVED },
	[OSNC_NAT64_EVENT_BLOCK_BEGUN] = { true, true, RECORD_BEGUN },
	[OSNC_NAT64_EVENT_BLOCK_ENDED] = { true, true, RECORD_ENDED },
	[OSNC_NAT64_EVENT_BIB_BEGUN] = { true, true, RECORD_BEGUN },
	[OSNC_NAT64_EVENT_BIB_ENDED] = { true, true, RECORD_ENDED },
};

static void put_event(struct recorder *recorder, unsigned event, struct nlattr **attrs)
{
	struct record record = { .time = recorder->now };

	if (event >= KEEL_COUNT(lines) || !lines[event].is_one || !attrs[OSNC_NAT64_ATTR_INSTANCE_NAME] ||
	    !attrs[OSNC_NAT64_ATTR_INSTANCE_ID] || (lines[event].holds && !holding_read(attrs, &record.holding)))
		return;
	record.kind = lines[event].kind;
	record.instance = nla_get_u32(attrs[OSNC_NAT64_ATTR_INSTANCE_ID]);
	nla_strlcpy(record.name, attrs[OSNC_NAT64_ATTR_INSTANCE_NAME], sizeof(record.name));
	logbook_put(&recorder->book, &record);
	recorder->said = recorder->now;
}

/* ---- lists --------------------------------------------------------------------------------------------------- */

static int on_held(struct record *record, void *arg)
{
	struct recorder *recorder = arg;

	record->time = recorder->now;
	logbook_put(&recorder->book, record);
	return recorder->book.waiting.len < WRITE_AT ? 0 : logbook_write(&recorder->book, recorder->error);
}

static int on_number(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct recorder *recorder = arg;

	if (attrs[OSNC_NAT64_ATTR_SEQUENCE])
		recorder->listed = nla_get_u32(attrs[OSNC_NAT64_ATTR_SEQUENCE]);
	if (!recorder->arrival.begun)
		arrival_note(&recorder->arrival, recorder->listed);
	return 0;
}

/* All that is there, and READY. The number first: what comes with a higher one is new, or harmless. */
static int list_all(struct recorder *recorder)
{
	int ret;

	ret = keel_netlink_ask(&recorder->asking, keel_netlink_message(&recorder->asking, OSNC_NAT64_CMD_BLOCK_GET, 0),
			       OSNC_NAT64_ATTR_MAX, on_number, recorder, recorder->error);
	if (!ret)
		ret = holding_list(&recorder->asking, on_held, recorder, recorder->error);
	if (ret)
		return ret;
	say(recorder, RECORD_READY);
	recorder->sure = recorder->now;
	return logbook_write(&recorder->book, recorder->error);
}

static int on_gap(struct recorder *recorder)
{
	const struct record record = { .time = recorder->now, .kind = RECORD_GAP, .since = recorder->sure };

	logbook_put(&recorder->book, &record);
	return list_all(recorder);
}

static int recorder_start(struct recorder *recorder)
{
	const int ret = logbook_turn(&recorder->book, recorder->now, recorder->error);

	if (ret)
		return ret;
	say(recorder, RECORD_START);
	return list_all(recorder);
}

/* The day's file, and every second what waits. */
static int keep_up(struct recorder *recorder)
{
	int ret = 0;

	if (logbook_is_other_day(&recorder->book, recorder->now)) {
		say(recorder, RECORD_ALIVE); /* the old file knows the day to its end */
		ret = logbook_sync(&recorder->book, recorder->error);
		if (!ret)
			ret = logbook_turn(&recorder->book, recorder->now, recorder->error);
		if (ret)
			return ret;
		say(recorder, RECORD_ROLL);
		return list_all(recorder);
	}
	if (recorder->now - recorder->said >= ALIVE_EVERY) {
		say(recorder, RECORD_ALIVE);
		ret = logbook_sync(&recorder->book, recorder->error);
		recorder->written = recorder->now;
	} else if (recorder->now - recorder->written >= WRITE_EVERY || recorder->book.waiting.len > WRITE_AT) {
		ret = logbook_write(&recorder->book, recorder->error);
		recorder->written = recorder->now;
		/* Only after a write: START must be the new file's first line, or the missing period would count as known. */
		if (!ret && logbook_is_detached(&recorder->book))
			ret = recorder_start(recorder);
	}
	return ret;
}

/* ---- listening ------------------------------------------------------------------------------------------------ */

static int turn_clock(struct recorder *recorder)
{
	int ret;

	if (!tick(recorder))
		return keep_up(recorder);
	if (recorder->sure > recorder->now)
		recorder->sure = recorder->now;
	recorder->said = recorder->written = recorder->now;
	ret = logbook_is_other_day(&recorder->book, recorder->now)
		      ? logbook_turn(&recorder->book, recorder->now, recorder->error)
		      : 0;
	return ret ? ret : on_gap(recorder);
}

static int on_event(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct recorder *recorder = arg;
	uint32_t number;
	int ret;

	if (command != OSNC_NAT64_CMD_EVENT || !attrs[OSNC_NAT64_ATTR_SEQUENCE] || !attrs[OSNC_NAT64_ATTR_EVENT])
		return 0;
	ret = turn_clock(recorder);
	number = nla_get_u32(attrs[OSNC_NAT64_ATTR_SEQUENCE]);
	if (!ret && arrival_note(&recorder->arrival, number))
		ret = on_gap(recorder);
	if (!ret && recorder->arrival.seen == UINT64_MAX)
		recorder->sure = recorder->now;
	if (!ret && (int32_t)(number - recorder->listed) > 0)
		put_event(recorder, nla_get_u8(attrs[OSNC_NAT64_ATTR_EVENT]), attrs);
	return ret;
}

static int on_lost(void *arg)
{
	const int ret = turn_clock(arg);

	return ret ? ret : on_gap(arg);
}

static int on_idle(void *arg)
{
	struct recorder *recorder = arg;
	const int ret = turn_clock(recorder);

	if (ret)
		return ret;
	if (arrival_settle(&recorder->arrival))
		return on_gap(recorder);
	recorder->sure = recorder->now;
	return 0;
}

static int on_joined(void *arg)
{
	struct recorder *recorder = arg;
	int ret;

	tick(recorder);
	ret = recorder_start(recorder);
	if (!ret)
		sd_notify(0, "READY=1");
	return ret;
}

int run_log_record(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error)
{
	struct recorder recorder = { .error = error };
	struct keel_netlink_listening listening = { .group = OSNC_NAT64_GROUP_BLOCKS,
						    .attribute_max = OSNC_NAT64_ATTR_MAX,
						    .room = listening_room(given, RECORDER_ROOM),
						    .quiet = QUIET,
						    .answer = on_event,
						    .joined = on_joined,
						    .lost = on_lost,
						    .idle = on_idle,
						    .arg = &recorder };
	int ret = logbook_open(&recorder.book, operands[0], (unsigned)given->keep, error);

	umask(0027);
	if (!ret)
		ret = keel_netlink_open(&recorder.asking, OSNC_NAT64_FAMILY, OSNC_NAT64_VERSION, error);
	if (!ret) {
		ret = listen_until_signal(kernel, &listening, error);
		if (recorder.book.file >= 0 && (!ret || ret == -ENODEV)) {
			tick(&recorder);
			say(&recorder, RECORD_STOP);
			ret = logbook_sync(&recorder.book, error) ?: ret;
		}
		keel_netlink_close(&recorder.asking);
	}
	logbook_close(&recorder.book);
	return ret;
}
