/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The evidence against a message that no domain proves. No I/O, as in origin.h. */
#ifndef PORCUPINED_FILTER_ORIGIN_DOUBT_H
#define PORCUPINED_FILTER_ORIGIN_DOUBT_H

#include "porcupined/filter/origin/origin.h"

struct doubt {
	const char *name; /* for a header field */
	const char *text; /* for the trace */
};

/* After origin_evaluate(). Returns the first evidence, or NULL. A look-up that has failed is not evidence. */
const struct doubt *doubt_find(const struct origin *origin, json_t *answers);

#endif
