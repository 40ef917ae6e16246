/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The API's description in OpenAPI 3.0. No I/O. */
#ifndef PORCUPINED_FRONT_WEB_API_OPENAPI_H
#define PORCUPINED_FRONT_WEB_API_OPENAPI_H

#include "porcupined/front/web/command.h"

/* Returns a new reference, or NULL if out of memory. */
json_t *openapi_build(void);

#endif
