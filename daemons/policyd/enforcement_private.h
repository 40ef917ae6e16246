/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the enforcement*.c files and trial.c only. */
#ifndef POLICYD_ENFORCEMENT_PRIVATE_H
#define POLICYD_ENFORCEMENT_PRIVATE_H

#include <bpf/libbpf.h>

#include "daemons/policyd/enforcement.h"

struct enforcement {
	char *pins;
	int folder; /* of the pins, locked */
	struct access *programs;
	struct bpf_object *object;                   /* of programs */
	struct bpf_object *parts[ENFORCEMENT_PARTS]; /* NULL until a policy needs one */
	struct ring_buffer *ring;
	struct osnc_access_state *state;    /* mapped */
	struct osnc_access_vector *vectors; /* mapped */
	size_t size;                        /* of them, in bytes */
	char *trial_name;                   /* mapped; OSNC_ACCESS_FUNCTION bytes */
	uint64_t remembered;                /* the labels' serial up to which their facts are kept */
	uint64_t computed;                  /* the labels' serial up to which the active matrix is complete */
	unsigned taken;                     /* records since enforcement_read() began */
	bool counts_all_repeats;
	struct enforcement_face face;
};

/* All entries of a hash map. */
struct map_dump {
	void *keys, *values;
	__u32 count;
};

/* Misses no entry that exists throughout the call. Returns 0 or -errno; map_dump_free() in either case. */
int map_dump_read(struct map_dump *dump, const struct enforcement *e, const char *name);
void map_dump_free(struct map_dump *dump);

static inline int enforcement_map_fd(const struct enforcement *e, const char *name)
{
	return bpf_object__find_map_fd_by_name(e->object, name);
}

/* Starts the iterator program of this name. Returns a descriptor, or -errno. */
int enforcement_iterator_open(const struct enforcement *e, const char *program);
/* Gives the programs the daemon's mount namespace and root directory. Returns 0 or -errno. */
int enforcement_give_view(const struct enforcement *e);
struct osnc_access_options enforcement_options_get(const struct enforcement *e);
/* Returns 0 or -errno. */
int enforcement_options_set(struct enforcement *e, const struct osnc_access_options *options);

bool enforcement_program_has_link(const struct enforcement *e, const struct bpf_program *program);
/* Attaches and pins the object's programs in place of their predecessors. Returns 0, or -errno with error. */
int enforcement_attach(const struct enforcement *e, const struct bpf_object *object, struct keel_buffer *error);
/* Whether osnc_wait.ko is loaded. */
bool enforcement_can_sleep(void);
/* Unloads the programs of enforcement_module.c; pinned links keep them attached. */
void enforcement_parts_close(struct enforcement *e);

#endif
