// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fault/hostile_session.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/front/net/served.h"
#include "porcupined/front/process/core.h"
#include "porcupined/link/session.h"
#include "porcupined/message/grams.h"
#include "porcupined/node/confined_search.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

struct session {
	int fd;
	uint64_t number;
};

static void report_send(int fd, enum session_event event, size_t recipients)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	struct codec c = codec_writer(&payload);
	struct session_report report = { 0 };

	if (event == SESSION_DONE)
		report.outcomes[0] = (struct smtp_outcome){ SMTP_FATE_TAKEN, 250, "2.0.0", "made up" };
	session_code_report(&c, &report, recipients);
	send(fd, &(struct session_header){ (uint32_t)payload.len, event }, sizeof(struct session_header), 0);
	send(fd, payload.data, payload.len, 0);
}

/* Returns false at the end of the session. */
static bool order_receive(int fd, struct session_header *header, struct keel_buffer *payload)
{
	if (recv(fd, header, sizeof(*header), MSG_WAITALL) != sizeof(*header) ||
	    keel_buffer_reserve(payload, header->len))
		return false;
	return !header->len || recv(fd, payload->data, header->len, MSG_WAITALL) == (ssize_t)header->len;
}

/* Those that it may make would end it, since they are empty. */
static void requests_try(void)
{
	for (enum link_request kind = LINK_READY + 1; kind < LINK_REQUESTS; kind++)
		if (kind != LINK_LOG && kind != LINK_HAS_NODE)
			dprintf(STDERR_FILENO, "tried request %d: %d\n", kind,
				(int)-core_ask(kind, &(struct keel_buffer){ 0 }, NULL));
}

static bool name_is(const char *recipient, const char *name)
{
	return !strncmp(recipient, name, strlen(name));
}

static void mail_take(int fd, struct codec *c)
{
	struct session_envelope envelope = { 0 };

	session_code_envelope(c, &envelope);
	keel_assert(envelope.mail.n == 1);
	if (name_is(envelope.recipients[0], "poison"))
		abort();
	if (name_is(envelope.recipients[0], "nosy"))
		requests_try();
	report_send(fd, name_is(envelope.recipients[0], "liar") ? SESSION_DONE : SESSION_BODY, 1);
}

static void *session_serve(void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	KEEL_AUTO_FREE struct session *session = arg;
	const int fd = session->fd;
	struct session_header header;

	while (order_receive(fd, &header, &payload) && header.kind != SESSION_QUIT) {
		struct codec c = codec_reader(payload.data, header.len, NULL);

		*served_session = session->number;
		if (header.kind == SESSION_MAIL)
			mail_take(fd, &c);
		if (header.kind == SESSION_DOT)
			report_send(fd, SESSION_DONE, 1);
		if (header.kind == SESSION_OPEN || header.kind == SESSION_DOT)
			report_send(fd, SESSION_READY, 0);
		*served_session = 0;
	}
	close(fd);
	return NULL;
}

void hostile_session_start(int fd, uint64_t number)
{
	struct session *own = malloc(sizeof(*own));
	pthread_t thread;

	if (!own)
		abort();
	*own = (struct session){ fd, number };
	if (pthread_create(&thread, NULL, session_serve, own))
		abort();
	pthread_detach(thread);
}

/* ---- the front "search" ---- */

static bool piece_has(const struct keel_buffer *piece, const char *word)
{
	return piece->len && memmem(piece->data, piece->len, word, strlen(word));
}

/* Its signatures exclude a message from every search. */
static void *extraction_serve(void *arg)
{
	static const uint8_t signature[MESSAGE_COLUMN_BYTES];
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer piece = { 0 };
	KEEL_AUTO_FREE struct search_link *link = arg;
	const uint32_t scheme = confined_search_scheme();
	enum search_frame kind;

	search_link_receive(link, &kind, &piece);
	search_link_send(link, SEARCH_READY, &scheme, sizeof(scheme));
	while (!search_link_receive(link, &kind, &piece)) {
		if (piece_has(&piece, "poison"))
			abort();
		if (piece_has(&piece, "nosy"))
			requests_try();
		search_link_send(link, SEARCH_ANSWER, signature, sizeof(signature) - piece_has(&piece, "liar"));
	}
	close(link->fd);
	return NULL;
}

void hostile_extraction_start(int fd)
{
	struct search_link *link = malloc(sizeof(*link));
	pthread_t thread;

	keel_assert(link);
	*link = (struct search_link){ fd };
	if (pthread_create(&thread, NULL, extraction_serve, link))
		abort();
	pthread_detach(thread);
}
