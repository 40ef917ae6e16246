// SPDX-License-Identifier: GPL-2.0-or-later
/* Commands that wait for memory, at a replica that ends a command only when the test says so. */
#include <unistd.h>

#include "porcupined/cluster/router/router_state.h"
#include "tests/unit/keel/suite.h"

#define BODY_SIZE (1u << 20)

static struct mail_host host;
static struct router router = { .host = &host, .lock = PTHREAD_MUTEX_INITIALIZER, .spools.total_memory = BODY_SIZE };
static struct mail_body body = { .size = BODY_SIZE };
static struct mail_call *running;
static atomic_uint performed, refused;

int router_replica_start(struct mail_replica *replica, struct mail_call *call)
{
	if (mail_call_blocks(call)) {
		performed++;
		return 0;
	}
	running = call;
	return MAIL_STARTED;
}

bool router_replica_serves(struct router *owner, const struct mail_replica *replica, uint16_t bucket)
{
	return true;
}

void mail_call_end_here(struct mail_call *call, int error)
{
}

uint64_t mail_now(void)
{
	return 0;
}

static int command_start(struct mail_submit *request, struct keel_post_box *box)
{
	*request = (struct mail_submit){ .call = { .op = MAIL_OP_SUBMIT, .box = box, .deadline = MAIL_BODY_TIMEOUT_MS },
					 .body = &body };
	return router_admission_start(&router, NULL, &request->call);
}

static void *command_block(void *arg)
{
	struct mail_submit request;

	refused += command_start(&request, NULL) == -EAGAIN;
	return NULL;
}

/* The command that runs would need a worker, and find none if all waited for it. */
START_TEST(waiting_commands_leave_workers_free)
{
	pthread_t threads[ADMISSION_BLOCKED_MAX + 1];
	struct event_base *base = event_base_new();
	struct keel_post_box *box;
	struct mail_submit first;

	ck_assert(!keel_post_box_new(base, &box));
	for (int round = 0; round < 2; round++) {
		performed = refused = 0;
		ck_assert_int_eq(command_start(&first, box), MAIL_STARTED);
		for (size_t i = 0; i <= ADMISSION_BLOCKED_MAX; i++)
			ck_assert(!pthread_create(&threads[i], NULL, command_block, NULL));
		while (!refused)
			usleep(1000);
		ck_assert_uint_eq(performed, 0);
		running->done(running);
		for (size_t i = 0; i <= ADMISSION_BLOCKED_MAX; i++)
			pthread_join(threads[i], NULL);
		ck_assert_uint_eq(performed, ADMISSION_BLOCKED_MAX);
		ck_assert_uint_eq(refused, 1);
	}
	keel_post_box_free(&box);
	event_base_free(base);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("admission");

	tcase_add_test(tc, waiting_commands_leave_workers_free);
	return suite_run("mail_admission", tc);
}
