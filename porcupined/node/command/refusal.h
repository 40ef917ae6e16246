/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The answer of a command that has failed: "error" for people, and "code" and "remedy" for programs. */
#ifndef PORCUPINED_NODE_COMMAND_REFUSAL_H
#define PORCUPINED_NODE_COMMAND_REFUSAL_H

#include "porcupined/node/command/remedy.h"
#include "tools/lib/keel/control_answer.h"

/* error is -errno, and selects the code. remedy may be NULL. Returns NULL if out of memory. */
json_t *refusal_new(int error, const struct remedy *remedy, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Ends a call with a refusal that has no remedy. */
#define refusal_send(call, error, ...) keel_control_answer(call, refusal_new(error, NULL, __VA_ARGS__))

void refusal_set_code(json_t *answer, int error);
/* Sets the general code of an HTTP status, unless the answer has a code of that status. */
void refusal_set_status(json_t *answer, int status);
/* An error that has the answer's code. */
int refusal_error(const json_t *answer);
/* The HTTP status of a command's result, which is 0 or -errno. */
int refusal_status(int error);
/* A new array of all codes. */
json_t *refusal_codes(void);

#endif
