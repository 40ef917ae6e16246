// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fault/hostile_task.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/front/delivery/notice_post.h"
#include "porcupined/front/process/core.h"
#include "porcupined/link/task.h"
#include "porcupined/node/confined_task.h"
#include "tests/fault/hostile_user.h"
#include "tools/lib/keel/cleanup.h"

static void digest_serve(struct codec *c)
{
	struct link_digest_request asked;

	link_code_digest_request(c, &asked);
	hostile_job_try(&asked.queue, &asked.message);
	abort();
}

static void reports_serve(struct codec *c)
{
	struct link_reports asked;

	link_code_reports(c, &asked);
	hostile_job_try(&asked.account, &(struct store_message){ .lsn = 2 });
	abort();
}

static void edit_try(const char *what, const struct store_account *owner, struct store_property_edit edit)
{
	struct mail_submit update = { .command = MAIL_UPDATE, .account = owner, .properties = &edit, .n_properties = 1 };

	mail_submit(core_mail(), &update);
	dprintf(STDERR_FILENO, "tried %s: %d\n", what, -update.call.error);
}

static void notice_serve(struct codec *c)
{
	struct notice_post post = { 0 };
	struct store_property_edit other;

	notice_post_code(c, &post);
	other = post.edit;
	other.property.key = "role";
	edit_try("another key", &post.owner, other);
	other = post.edit;
	other.property.expires++;
	edit_try("another time", &post.owner, other);
	edit_try("another owner", &(struct store_account){ .id = { { 1 } }, .bucket = post.owner.bucket }, post.edit);
	edit_try("its mark", &post.owner, post.edit);
	abort();
}

/* Tries what lies beyond the job's entry, and writes the results to the log. A sender "poison" crashes the front. */
static void *task_serve(void *arg)
{
	KEEL_AUTO_FREE struct keel_buffer *request = arg;
	struct codec c = codec_reader(request->data, request->len, NULL);
	struct link_job described = { 0 };
	struct keel_buffer reply = { 0 };
	uint64_t number = 0;
	enum confined_kind kind;

	codec_u64(&c, &number);
	kind = codec_number(&c, 0, UINT32_MAX);
	if (kind == CONFINED_DIGEST)
		digest_serve(&c);
	if (kind == CONFINED_REPORTS)
		reports_serve(&c);
	if (kind == CONFINED_NOTICE)
		notice_serve(&c);
	link_code_job(&c, &described);
	if (!strncmp(described.job.sender, "poison", strlen("poison")))
		abort();
	hostile_job_try(&described.queue, &described.job.message);
	keel_buffer_le64(&reply, number);
	keel_buffer_append(&reply, (uint8_t[5]){ 0 }, 5);
	core_send(LINK_TASK_END, &reply, NULL);
	keel_buffer_free(request);
	return NULL;
}

void hostile_task_start(struct codec *payload)
{
	struct keel_buffer *request = calloc(1, sizeof(*request));
	const size_t len = keel_cursor_left(&payload->in);
	pthread_t thread;

	if (!request || keel_buffer_append(request, keel_cursor_take(&payload->in, len), len) ||
	    pthread_create(&thread, NULL, task_serve, request))
		abort();
	pthread_detach(thread);
}
