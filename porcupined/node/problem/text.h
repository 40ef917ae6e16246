/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems for people and programs: in an answer, a message and the body of a webhook. No I/O. */
#ifndef PORCUPINED_NODE_PROBLEM_TEXT_H
#define PORCUPINED_NODE_PROBLEM_TEXT_H

#include "porcupined/node/problem/set.h"

#define PROBLEM_SUBJECT_LINE_SIZE 800

/* porcupinectl(1) describes the keys. */
json_t *problem_describe(const struct problem *problem);
/* 'news' is not empty, and the channel has not reported it yet. */
void problem_subject_format(char line[PROBLEM_SUBJECT_LINE_SIZE], const struct problem_set *news,
			    enum problem_channel channel, const char *site);
/* Appends ASCII lines that end with 'newline'. */
void problem_body_append(struct keel_buffer *out, const struct problem_set *news, enum problem_channel channel,
			 const char *newline);
json_t *problem_webhook_build(const struct problem_set *news, const char *site);

#endif
