/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A policy file, compiled as policyd would. The functions return an exit status and report their errors. */
#ifndef POLICYCTL_BOOK_H
#define POLICYCTL_BOOK_H

#include "daemons/policyd/access/access.h"
#include "tools/policyctl/command.h"

struct book {
	const char *path;
	struct keel_arena arena;
	struct keel_buffer error, text;
	const struct policy *policy;
	struct access_labels labels;
	struct access_engine engine;
	struct access_module_table devices;
	struct access_probe probe;
	json_t *signers;  /* see signers_resolve() */
	json_t *warnings; /* of the last compilation */
};

/* The caller closes the book, also after a failure. */
int open_book(struct book *book, const char *path, json_t *answer);
/* Compiles book->text, in place of an earlier policy. */
int book_compile(struct book *book, json_t *answer);
void close_book(struct book *book);
/* Prints an error, adds it to the answer and returns REFUSED. */
int complain(json_t *answer, const char *what);

#endif
