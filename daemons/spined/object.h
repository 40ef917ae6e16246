/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An extension's object file, read and loaded by libbpf. Runs in the confined child only; what it returns may be lies. */
#ifndef SPINED_OBJECT_H
#define SPINED_OBJECT_H

#include <stdbool.h>
#include <stdint.h>

#include "daemons/spined/manifest.h"

#define OBJECT_MAPS_MAX 64
#define OBJECT_MAP_NAME 128 /* with its NUL */
#define OBJECT_MAP_CUT 15   /* bytes of a name that the kernel keeps */
#define OBJECT_SAID 6144    /* octets of what libbpf and the verifier said last */

#define OBJECT_PIN_ROOT "/sys/fs/bpf/" /* libbpf's default for the maps that are pinned by name */

/* A map of the extension that is to be replaced, of one that lends it, or a pinned one. */
struct object_map {
	char name[OBJECT_MAP_NAME];
	uint32_t type, key_size, value_size, max_entries, flags;
	uint32_t id;
	int fd;
	bool is_cut;   /* the name may be only the beginning of the whole one */
	bool is_lent;  /* its extension declares a share of it, so an array has the index mask */
	bool borrowed; /* it was asked for: the object must have one like it */
};

/* What is to be loaded; nothing of it is owned. */
struct object_order {
	const void *data; /* the object file */
	size_t n;
	const char *program; /* the packet handler to choose; NULL: the first */
	bool program_kept;   /* from the extension that is replaced: an object that leaves no choice need not have it */
	struct json_t *set;  /* the values of --set by name, all strings; or NULL */
	const struct object_map *old;
	size_t olds;
	size_t pins;         /* further elements of old: the pinned maps that the object names */
	uint64_t memory;     /* octets that its maps may hold when they are full */
	uint32_t processors; /* that the machine may have: the child cannot see that */
	bool discards_maps;  /* --discard-maps */
	bool trusted;        /* it is root's; else see confine_distrust() */
};

struct object_handler {
	uint32_t event; /* enum osnc_spine_event */
	uint32_t number;
	char function[32];
};

/* A map whose name the kernel may have cut. */
struct object_map_name {
	uint32_t id;                /* 0: unused */
	char name[OBJECT_MAP_NAME]; /* ends in a NUL */
};

/* What the child sends, in one message, with the programs' descriptors in the order of the handlers. */
struct object_answer {
	int32_t status; /* 0 or -errno */
	uint32_t handlers, notes;
	uint32_t kept;     /* maps that were taken over */
	uint64_t copied;   /* a bit for each old map whose entries were copied into a new one */
	uint64_t dropped;  /* and for each whose entries are lost */
	uint64_t renewed;  /* and for each whose name now stands for another map */
	uint32_t ordinary; /* 1: the first handler is in a section of XDP, not of SPINE */
	char warning[256]; /* ends in a NUL */
	struct object_handler handler[OSNC_SPINE_HANDLERS_MAX];
	struct spine_note note[SPINE_MANIFEST_MAX];
	struct object_map_name map_name[OBJECT_MAPS_MAX];
	/* The maps that are declared as pinned by name, up to an empty name. After a failure, the IDs are 0. */
	struct object_map_name pin[OBJECT_MAPS_MAX];
	char said[OBJECT_SAID]; /* ends in a NUL */
};

/*
 * Loads the programs of the object in memory into the kernel; carry.h says what becomes of the old maps. fds: room for
 * OSNC_SPINE_HANDLERS_MAX. All is in answer, its status too. Nothing is freed: the process ends.
 */
void object_load(const struct object_order *order, struct object_answer *answer, int *fds);

#endif
