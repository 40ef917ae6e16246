/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The API's refusals. No I/O. */
#ifndef PORCUPINED_FRONT_WEB_API_ERROR_H
#define PORCUPINED_FRONT_WEB_API_ERROR_H

#include <jansson.h>

struct admin_verb;

/* Sets the "code" of a refusal. 'error' is the command's, or 0 if the API itself refuses. */
void api_error_set_code(json_t *answer, int status, int error);
/* The cause was written for porcupinectl: replaces each option that is one of the verb's parameters with its name. */
void api_error_translate(json_t *answer, const struct admin_verb *verb);
json_t *api_error_schema(void);

#endif
