// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/junk_copy.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

struct copy {
	struct junk_model model;
	_Atomic unsigned references;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct copy *current;
static _Atomic uint64_t serial;

static void copy_put(struct copy *copy)
{
	if (--copy->references)
		return;
	junk_model_exit(&copy->model);
	free(copy);
}

int junk_copy_set(struct junk_model *model)
{
	struct copy *next = NULL, *previous;

	if (model) {
		next = malloc(sizeof(*next));
		if (!next)
			return -ENOMEM;
		*next = (struct copy){ .model = *model, .references = 1 };
		*model = (struct junk_model){ 0 };
	}
	pthread_mutex_lock(&lock);
	previous = current;
	current = next;
	serial += previous != next;
	pthread_mutex_unlock(&lock);
	if (previous)
		copy_put(previous);
	return 0;
}

const struct junk_model *junk_copy_get(void)
{
	struct copy *copy;

	pthread_mutex_lock(&lock);
	copy = current;
	if (copy)
		copy->references++;
	pthread_mutex_unlock(&lock);
	return copy ? &copy->model : NULL;
}

void junk_copy_put(const struct junk_model **at)
{
	struct junk_model *model = (struct junk_model *)keel_take(*at);

	if (model)
		copy_put(KEEL_CONTAINER_OF(model, struct copy, model));
}

uint64_t junk_copy_serial(void)
{
	return serial;
}
