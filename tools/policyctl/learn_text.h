/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The edits that policyctl learn makes to a book's text. They keep its comments and layout; book_compile() follows. */
#ifndef POLICYCTL_LEARN_TEXT_H
#define POLICYCTL_LEARN_TEXT_H

#include "tools/policyctl/book.h"

void text_remove_permissive(struct book *book);
/* A name that begins with prefix and occurs neither in the book's text nor in taken, to which it is added. */
const char *text_name_new(struct book *book, json_t *taken, const char *prefix);
/* Appends a value that matches only this text. */
void text_put_value(struct keel_buffer *out, const char *value);
/*
 * Adds rules. grants maps a target to an object with these members:
 *   "matcher", "value"  a class with tests, and the value that completes its last one; no matcher: "group" itself
 *   "group"             the name of the domain or type that holds the object now, if there is one
 *   "class"             the number of the object's class
 *   "domains"           for each domain or manifest, the mask of the operations
 */
void text_add_grants(struct book *book, json_t *grants);

#endif
