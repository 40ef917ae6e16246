// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/access/imap/backlog.h"

#include <errno.h>

#define FOREIGN_MAX 100000u     /* changes that wait for a client that does not ask */
#define FOREIGN_SPENT_MAX 4096u /* the same, or new messages, while the account is at its memory limit */
#define BATCH_BYTES (4096u * sizeof(struct imap_change))

int backlog_init(struct backlog *backlog, const struct store_id *account, size_t limit)
{
	*backlog = (struct backlog){ .lock = PTHREAD_MUTEX_INITIALIZER };
	return allowance_init(&backlog->memory, account, limit);
}

void backlog_exit(struct backlog *backlog)
{
	keel_buffer_free(&backlog->changes);
	allowance_exit(&backlog->memory);
	pthread_mutex_destroy(&backlog->lock);
}

static void changes_free(struct backlog *backlog)
{
	keel_buffer_free(&backlog->changes);
	backlog->taken = backlog->foreign = 0;
	allowance_set(&backlog->memory, 0);
}

/* Returns 0, or the error that ends the session. New messages count even once taken, because they enlarge its view. */
static int foreign_count(struct backlog *backlog, const struct imap_change *change)
{
	if (++backlog->foreign > FOREIGN_MAX)
		return -EOVERFLOW;
	if (!allowance_is_spent(&backlog->memory)) {
		backlog->arrivals = 0;
		return 0;
	}
	backlog->arrivals += change->kind == IMAP_ARRIVED;
	return backlog->foreign > FOREIGN_SPENT_MAX || backlog->arrivals > FOREIGN_SPENT_MAX ? -EUSERS : 0;
}

void backlog_add(struct backlog *backlog, const struct imap_change *change)
{
	pthread_mutex_lock(&backlog->lock);
	if (!backlog->error && allowance_is_overdrawn(&backlog->memory))
		backlog->error = -EUSERS;
	if (!backlog->error && !backlog->own)
		backlog->error = foreign_count(backlog, change);
	if (!backlog->error && keel_buffer_append(&backlog->changes, change, sizeof(*change)))
		backlog->error = -EOVERFLOW;
	if (backlog->error)
		changes_free(backlog);
	allowance_set(&backlog->memory, backlog->changes.cap);
	pthread_mutex_unlock(&backlog->lock);
}

static int batch_take(struct backlog *backlog, struct keel_buffer *out)
{
	const size_t left = backlog->changes.len - backlog->taken;
	const size_t size = left < BATCH_BYTES ? left : BATCH_BYTES, n = size / sizeof(struct imap_change);

	if (keel_buffer_append(out, backlog->changes.data + backlog->taken, size))
		return out->failed;
	if (size == left) {
		changes_free(backlog);
		return 0;
	}
	backlog->taken += size;
	backlog->foreign -= n < backlog->foreign ? n : backlog->foreign;
	if (backlog->taken > backlog->changes.len / 2) {
		keel_buffer_drop(&backlog->changes, backlog->taken);
		backlog->taken = 0;
	}
	return 1;
}

int backlog_take(struct backlog *backlog, struct keel_buffer *out)
{
	int ret;

	pthread_mutex_lock(&backlog->lock);
	ret = backlog->changes.len ? batch_take(backlog, out) : backlog->error;
	pthread_mutex_unlock(&backlog->lock);
	return ret;
}

void backlog_clear(struct backlog *backlog)
{
	pthread_mutex_lock(&backlog->lock);
	changes_free(backlog);
	backlog->arrivals = 0;
	backlog->error = 0;
	pthread_mutex_unlock(&backlog->lock);
}
