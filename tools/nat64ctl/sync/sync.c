// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * nat64ctl sync: relays one instance's fail-over records between the kernel and the peer. Both routers run the same
 * protocol, whichever is active. Documentation/design/nat64-failover.md describes it.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <systemd/sd-daemon.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/paths.h"
#include "tools/nat64ctl/sync/kernel.h"
#include "tools/nat64ctl/sync/link.h"
#include "tools/nat64ctl/sync/status.h"

#define SYNC_VERSION 1
#define KEY_PATH OSNC_SYSCONFDIR "/nat64-sync.key"
#define EVENT_BUFFER_KIB 32768
#define TICK_MS 1000
#define ALONE_MS 10000 /* without a peer, the daemon reports readiness after this time */
#define RETRY_MIN_MS 1000
#define RETRY_MAX_MS 300000
#define BACKLOG_MAX (64 << 20) /* bytes, on top of a bulk transfer */
#define BACKLOG_IDLE (1 << 20) /* a bulk transfer waits until the backlog is below this */
#define DATAGRAMS_PER_TURN 256
#define DATAGRAMS_BEFORE_BULK 65536

enum sync_frame { SYNC_HELLO = 1, SYNC_RECORDS, SYNC_RESYNC, SYNC_PING, SYNC_PONG };

/* Payloads; all numbers are big-endian. */
struct sync_hello {
	uint64_t version, fingerprint;
};

struct sync_ping {
	uint64_t sent_ms;  /* on the clock of the ping's sender */
	uint64_t complete; /* in a pong: 1 if its sender has applied all records */
};

/* Reset for each connection. */
struct sync_peer {
	bool greeted, same_configuration;
	bool bulk_due;       /* the peer needs our whole table */
	bool bulk_received;  /* its last bulk transfer has ended */
	bool records_failed; /* since that transfer began */
	bool complete;       /* it has confirmed our last bulk transfer and all records since */
	uint64_t bulk_sent_ms, retry_at_ms, retry_delay_ms;
	size_t backlog_max;
};

struct sync {
	struct event_base *base;
	struct sync_kernel kernel;
	struct sync_link *link;
	struct sync_peer peer;
	struct sync_counters counters;
	uint64_t started_ms, confirmed_ms, round_trip_ms;
	bool ready;
	const char *reported_state;
	struct keel_buffer *error;
	int result;
};

/* Ends the daemon if ret is an error. Returns whether it goes on. */
static bool sync_check(struct sync *sync, int ret)
{
	if (ret && !sync->result) {
		sync->result = ret;
		event_base_loopbreak(sync->base);
	}
	return !sync->result;
}

/* ---- status ----------------------------------------------------------------------------------- */

static struct sync_status sync_get_status(const struct sync *sync)
{
	const struct sync_peer *peer = &sync->peer;
	const uint64_t silence = keel_clock_ms(CLOCK_MONOTONIC) - sync->confirmed_ms;
	struct sync_status status = {
		.instance = sync->kernel.name,
		.state = SYNC_SYNCHRONIZED,
		.detail = "",
		/* The first unanswered ping left one tick after the last answered one. */
		.lag_ms = silence > sync->round_trip_ms + TICK_MS ? silence - TICK_MS : sync->round_trip_ms,
		.backlog_bytes = sync_link_backlog(sync->link),
		.counters = sync->counters,
	};

	if (!peer->greeted) {
		status.state = "disconnected";
		status.detail = *sync_link_failure(sync->link)
					? sync_link_failure(sync->link)
					: "waiting for the peer, which needs the other value of failover";
	} else if (!peer->same_configuration) {
		status.state = "mismatched";
		status.detail =
			"pool6, pool4, max-sessions, address-per-host, subscriber-length or block-size differs on the peer";
	} else if (peer->records_failed) {
		status.state = "incomplete";
		status.detail = "some of the peer's sessions could not be stored; retrying";
	} else if (!peer->bulk_received || !peer->complete || peer->bulk_due) {
		status.state = "synchronizing";
	}
	return status;
}

/* Readiness waits for the peer's table, so that a restarted router has its sessions before keepalived starts. */
static void sync_report(struct sync *sync)
{
	const struct sync_status status = sync_get_status(sync);

	if (!sync->ready && (sync->peer.bulk_received ||
			     (!sync->peer.greeted && keel_clock_ms(CLOCK_MONOTONIC) - sync->started_ms >= ALONE_MS))) {
		sync->ready = true;
		sd_notify(0, "READY=1");
	}
	if (sync->reported_state && !strcmp(status.state, sync->reported_state))
		return;
	sync->reported_state = status.state;
	sd_notifyf(0, "STATUS=%s", status.state);
	keel_log(KEEL_LOG_NOTICE, "state changed", "instance", status.instance, "state", status.state,
		 *status.detail ? "detail" : NULL, status.detail, NULL);
}

static void sync_on_status(int listener, short what, void *arg)
{
	KEEL_AUTO_CLOSE int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	const struct sync_status status = sync_get_status(arg);

	if (fd >= 0)
		sync_status_write(fd, &status);
}

/* ---- to the peer ------------------------------------------------------------------------------ */

static void sync_send_records(const struct osnc_nat64_sync_record *records, size_t count, void *arg)
{
	struct sync *sync = arg;

	if (!sync->peer.greeted)
		return;
	sync_link_send(sync->link, SYNC_RECORDS, records, count * sizeof(*records));
	sync->counters.records_sent += count;
}

static void sync_send_ping(struct sync *sync)
{
	const struct sync_ping ping = { .sent_ms = htobe64(keel_clock_ms(CLOCK_MONOTONIC)) };

	sync_link_send(sync->link, SYNC_PING, &ping, sizeof(ping));
}

/* Changes during the dump wait in the event socket and follow it, so the last record of each session is current. */
static void sync_send_bulk(struct sync *sync)
{
	struct sync_peer *peer = &sync->peer;

	if (!peer->bulk_due || sync_link_backlog(sync->link) > BACKLOG_IDLE)
		return;
	if (!sync_check(sync, sync_kernel_read(&sync->kernel, DATAGRAMS_BEFORE_BULK, sync->error)) ||
	    !sync_check(sync, sync_kernel_dump(&sync->kernel, sync->error)))
		return;
	peer->bulk_due = peer->complete = false;
	peer->bulk_sent_ms = keel_clock_ms(CLOCK_MONOTONIC);
	peer->backlog_max = sync_link_backlog(sync->link) + BACKLOG_MAX;
	sync->counters.bulks_sent++;
}

static void sync_request_bulk(struct sync *sync)
{
	sync->peer.retry_at_ms = 0;
	sync->peer.bulk_received = false;
	sync_link_send(sync->link, SYNC_RESYNC, NULL, 0);
}

static void sync_follow_configuration(struct sync *sync)
{
	struct sync_instance *old = &sync->kernel.instance, new;

	sync->kernel.reconfigured = false;
	if (!sync_check(sync, sync_kernel_get_instance(&sync->kernel, &new, sync->error)))
		return;
	if (new.role != old->role) {
		keel_buffer_printf(sync->error,
				   "the setting failover of instance %s has changed: restart nat64ctl sync",
				   sync->kernel.name);
		sync_check(sync, -ESTALE);
	} else if (new.id != old->id || new.fingerprint != old->fingerprint) {
		*old = new;
		sync_link_drop(sync->link, "the instance's configuration has changed");
	}
}

/* Acts on what reading the kernel's events has shown. */
static void sync_recover(struct sync *sync)
{
	if (sync->kernel.reconfigured)
		sync_follow_configuration(sync);
	if (sync->peer.greeted && sync->kernel.overrun) {
		sync->counters.overruns++;
		sync->peer.bulk_due = true;
		sync_request_bulk(sync); /* session flush is reported as an overrun too, and removes replicas */
	}
	sync->kernel.overrun = false;
	if (sync->peer.greeted && sync_link_backlog(sync->link) > sync->peer.backlog_max) {
		sync->counters.overruns++;
		sync_link_drop(sync->link, "the peer does not keep up");
	}
}

static void sync_on_events(int fd, short what, void *arg)
{
	struct sync *sync = arg;

	if (sync_check(sync, sync_kernel_read(&sync->kernel, DATAGRAMS_PER_TURN, sync->error)))
		sync_recover(sync);
}

static void sync_on_tick(int fd, short what, void *arg)
{
	struct sync *sync = arg;

	sync_link_tick(sync->link);
	if (sync->peer.greeted) {
		if (sync->peer.retry_at_ms && keel_clock_ms(CLOCK_MONOTONIC) >= sync->peer.retry_at_ms)
			sync_request_bulk(sync);
		sync_send_bulk(sync);
		sync_send_ping(sync);
	}
	sync_recover(sync);
	sync_report(sync);
}

/* ---- from the peer ---------------------------------------------------------------------------- */

/* A stale replica can block a record. The next bulk transfer removes it, and the one after that succeeds. */
static void sync_schedule_retry(struct sync_peer *peer)
{
	if (peer->retry_at_ms || !peer->bulk_received)
		return;
	peer->retry_delay_ms = peer->retry_delay_ms ? 2 * peer->retry_delay_ms : RETRY_MIN_MS;
	if (peer->retry_delay_ms > RETRY_MAX_MS)
		peer->retry_delay_ms = RETRY_MAX_MS;
	peer->retry_at_ms = keel_clock_ms(CLOCK_MONOTONIC) + peer->retry_delay_ms;
}

/* A bulk transfer begins with the first record of a frame and ends with the last record of one. */
static void sync_receive_records(struct sync *sync, const struct osnc_nat64_sync_record *records, size_t count)
{
	struct sync_applied applied = { 0 };
	struct sync_peer *peer = &sync->peer;

	if (!sync_check(sync, sync_kernel_apply(&sync->kernel, records, count, &applied, sync->error)))
		return;
	sync->counters.records_received += count;
	sync->counters.conflicts += applied.conflicts;
	sync->counters.rejected += applied.rejected;
	if (records[0].type == OSNC_NAT64_SYNC_BULK_BEGIN) {
		peer->bulk_received = peer->records_failed = false;
		peer->retry_at_ms = 0;
	}
	peer->records_failed |= applied.conflicts || applied.rejected;
	if (records[count - 1].type == OSNC_NAT64_SYNC_BULK_END) {
		sync->counters.bulks_received++;
		peer->bulk_received = true;
		if (!peer->records_failed)
			peer->retry_delay_ms = 0;
	}
	if (peer->records_failed)
		sync_schedule_retry(peer);
}

static const char *sync_receive_hello(struct sync *sync, const struct sync_hello *hello)
{
	if (be64toh(hello->version) != SYNC_VERSION)
		return "the peer uses another protocol version";
	sync->peer.greeted = sync->peer.bulk_due = true;
	sync->peer.same_configuration = be64toh(hello->fingerprint) == sync->kernel.instance.fingerprint;
	sync->peer.backlog_max = BACKLOG_MAX;
	sync_send_bulk(sync);
	sync_send_ping(sync);
	return NULL;
}

static void sync_receive_ping(struct sync *sync, const struct sync_ping *ping)
{
	const struct sync_ping pong = { ping->sent_ms,
					htobe64(sync->peer.bulk_received && !sync->peer.records_failed) };

	sync_link_send(sync->link, SYNC_PONG, &pong, sizeof(pong));
}

static void sync_receive_pong(struct sync *sync, const struct sync_ping *pong)
{
	const uint64_t sent_ms = be64toh(pong->sent_ms), now = keel_clock_ms(CLOCK_MONOTONIC);

	if (sent_ms > now)
		return;
	sync->confirmed_ms = sent_ms;
	sync->round_trip_ms = now - sent_ms;
	sync->peer.complete = pong->complete && sent_ms >= sync->peer.bulk_sent_ms;
}

static const char *sync_on_frame(uint16_t type, const void *payload, size_t length, void *arg)
{
	const size_t count = length / sizeof(struct osnc_nat64_sync_record);
	struct sync *sync = arg;

	if (sync->result)
		return NULL;
	if (!sync->peer.greeted)
		return type == SYNC_HELLO && length >= sizeof(struct sync_hello) ? sync_receive_hello(sync, payload)
										 : "the peer sent no greeting";
	if (type == SYNC_RECORDS && count && count <= OSNC_NAT64_SYNC_RECORDS_MAX &&
	    length % sizeof(struct osnc_nat64_sync_record) == 0)
		sync_receive_records(sync, payload, count);
	else if (type == SYNC_RESYNC)
		sync->peer.bulk_due = true;
	else if (type == SYNC_PING && length == sizeof(struct sync_ping))
		sync_receive_ping(sync, payload);
	else if (type == SYNC_PONG && length == sizeof(struct sync_ping))
		sync_receive_pong(sync, payload);
	else
		return "the peer sent a malformed frame";
	return NULL;
}

static void sync_on_up(void *arg)
{
	struct sync *sync = arg;
	const struct sync_hello hello = { htobe64(SYNC_VERSION), htobe64(sync->kernel.instance.fingerprint) };

	sync_link_send(sync->link, SYNC_HELLO, &hello, sizeof(hello));
}

static void sync_on_down(void *arg)
{
	((struct sync *)arg)->peer = (struct sync_peer){ 0 };
}

/* ---- the daemon ------------------------------------------------------------------------------- */

static void sync_on_signal(int number, short what, void *arg)
{
	event_base_loopbreak(arg);
}

static int sync_loop(struct sync *sync, int status_fd)
{
	const struct timeval tick = { .tv_sec = TICK_MS / 1000 };
	struct event *events[] = {
		event_new(sync->base, -1, EV_PERSIST, sync_on_tick, sync),
		event_new(sync->base, nl_socket_get_fd(sync->kernel.events.socket), EV_READ | EV_PERSIST,
			  sync_on_events, sync),
		event_new(sync->base, status_fd, EV_READ | EV_PERSIST, sync_on_status, sync),
		evsignal_new(sync->base, SIGTERM, sync_on_signal, sync->base),
		evsignal_new(sync->base, SIGINT, sync_on_signal, sync->base),
	};

	for (size_t i = 0; i < KEEL_COUNT(events); i++)
		if (!events[i] || event_add(events[i], i ? NULL : &tick))
			sync->result = -ENOMEM;
	sync->started_ms = sync->confirmed_ms = keel_clock_ms(CLOCK_MONOTONIC);
	sync_link_tick(sync->link);
	if (!sync->result && event_base_dispatch(sync->base) < 0)
		sync->result = -EIO;
	for (size_t i = 0; i < KEEL_COUNT(events); i++)
		if (events[i])
			event_free(events[i]);
	return sync->result;
}

int run_sync(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	struct sync sync = {
		.kernel = { .requests = kernel, .name = operands[0], .on_records = sync_send_records, .arg = &sync },
		.error = error,
	};
	struct sync_link_options options = {
		.address = operands[n - 1],
		.key_path = given->key ? given->key : KEY_PATH,
		.on_up = sync_on_up,
		.on_down = sync_on_down,
		.on_frame = sync_on_frame,
		.arg = &sync,
	};
	KEEL_AUTO_CLOSE int status_fd = -1;
	int ret;

	if (n != (given->status ? 1 : 2)) {
		fputs("usage: nat64ctl sync NAME ADDRESS:PORT, or nat64ctl sync --status NAME\n", stderr);
		return EXIT_USAGE;
	}
	if (given->status)
		return sync_status_show(given, operands[0], error);
	keel_log_open("nat64ctl sync");
	signal(SIGPIPE, SIG_IGN);
	sync.base = event_base_new();
	if (!sync.base)
		return -ENOMEM;
	ret = sync_kernel_open(&sync.kernel, listening_room(given, EVENT_BUFFER_KIB), error);
	options.listens = sync.kernel.instance.role == SYNC_ROLE_FIRST;
	if (!ret)
		ret = sync_link_open(sync.base, &options, &sync.link, error);
	if (!ret)
		ret = sync_status_listen(given, operands[0], &status_fd, error);
	if (!ret)
		ret = sync_loop(&sync, status_fd);
	sync_link_free(sync.link);
	sync_kernel_close(&sync.kernel);
	event_base_free(sync.base);
	return ret;
}
