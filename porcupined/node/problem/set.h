/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets of problems, and their encoding for other nodes and the store. No I/O. */
#ifndef PORCUPINED_NODE_PROBLEM_SET_H
#define PORCUPINED_NODE_PROBLEM_SET_H

#include <jansson.h>
#include <stdint.h>

#include "porcupined/node/problem/kind.h"
#include "tools/lib/keel/buffer.h"

#define PROBLEMS_MAX 200        /* in a set, whose encoding must fit a property */
#define PROBLEM_SUBJECTS_MAX 20 /* findings of one kind; the rest are counted in one with the subject below */
#define PROBLEM_OTHERS "others"

enum problem_channel { PROBLEM_BY_MAIL, PROBLEM_BY_OUTSIDE_MAIL, PROBLEM_BY_WEBHOOK, PROBLEM_CHANNELS };
enum problem_notice { PROBLEM_UNREPORTED, PROBLEM_BEGIN_REPORTED, PROBLEM_END_REPORTED };

/* Identified by kind and subject. Texts are printable ASCII, and times are Unix milliseconds. */
struct problem {
	enum problem_kind kind;
	char subject[256];
	char text[512];
	char remedy[160]; /* if it depends on the cause; "" selects that of the kind */
	char node[256];   /* one of those that have found it, or "" */
	unsigned count;   /* of findings, or of a domain's errors */
	int64_t since, seen;
	int64_t lasted;                    /* while pending: the time for which it was present */
	int64_t ended;                     /* 0 while it lasts */
	int64_t previous_ended;            /* of the same problem; what began before that is not this occurrence */
	uint8_t notices[PROBLEM_CHANNELS]; /* enum problem_notice */
};

/* A zeroed one is empty. */
struct problem_set {
	struct keel_buffer rows;
};

static inline size_t problem_set_size(const struct problem_set *set)
{
	return set->rows.len / sizeof(struct problem);
}

static inline struct problem *problem_set_at(const struct problem_set *set, size_t index)
{
	return (struct problem *)(void *)set->rows.data + index;
}

#define problem_set_foreach(set, at) \
	for (struct problem *at = problem_set_next(set, NULL); at; at = problem_set_next(set, at))

struct problem *problem_set_next(const struct problem_set *set, const struct problem *problem);
struct problem *problem_set_find(const struct problem_set *set, enum problem_kind kind, const char *subject);
/* Returns the copy, or NULL if there is no space. A full set first loses the problem that has ended first. */
struct problem *problem_set_add(struct problem_set *set, const struct problem *problem);
void problem_set_remove(struct problem_set *set, size_t index);
/* Replaces the content. */
void problem_set_copy(struct problem_set *set, const struct problem_set *from);
void problem_set_exit(struct problem_set *set);

/* Copies a text as printable ASCII: texts quote DNS records and servers, and go to header fields and terminals. */
void problem_text_copy(char *out, size_t size, const char *text);
/* Adds a finding, or counts a repeated one. */
void problem_note(struct problem_set *findings, enum problem_kind kind, const char *subject, const char *node,
		  const char *format, ...) __attribute__((format(printf, 5, 6)));

json_t *problem_set_encode(const struct problem_set *set);
/* Adds the rows, except malformed ones and the kinds of a later release. */
void problem_set_decode(struct problem_set *set, json_t *rows);

#endif
