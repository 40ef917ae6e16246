/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints a list of accounts, aliases, mailing lists or domains page by page, so that its length does not matter. */
#ifndef PORCUPINECTL_LISTING_H
#define PORCUPINECTL_LISTING_H

#include "tools/porcupinectl/command.h"

struct listing {
	const struct command *command;
	const char *key; /* of the rows; NULL if the command is not such a list */
	bool json;
	size_t pages, rows; /* printed so far */
};

/* Limits the request to a page, if its verb has pages. */
void listing_init(struct listing *listing, const struct command *command, bool json, json_t *request);
/* If a further page follows: prints and releases *answer, changes request for that page, and returns true. */
bool listing_advance(struct listing *listing, json_t *request, json_t **answer);
/* Prints the last answer of any command as JSON. It forms one object with the earlier pages. */
void listing_finish_json(struct listing *listing, json_t *answer);

#endif
