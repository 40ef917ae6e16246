/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts that the pages of sender lists share. */
#ifndef PORCUPINED_FRONT_WEB_VIEW_SENDERS_H
#define PORCUPINED_FRONT_WEB_VIEW_SENDERS_H

#include "porcupined/front/web/view/view.h"

/* The forms of a list whose verbs begin with prefix. The last arguments are its key fields, each with a comma. */
#define SENDER_FORMS(prefix, on_block, on_allow, on_remove, ...) \
	{ .name = "block", \
	  .label = "Block a sender", \
	  .verb = prefix ".add", \
	  .title = "Block a sender", \
	  .text = "New mail from this address or domain will go to Junk.", \
	  .fields = VIEW_FIELDS(__VA_ARGS__ SENDER_NAME_FIELD), \
	  .done = "Blocked {name}.", \
	  .prepare = (on_block) }, \
	{ .name = "allow", \
	  .label = "Allow a sender", \
	  .verb = prefix ".add", \
	  .title = "Allow a sender", \
	  .text = "New mail from this address or domain will stay out of Junk, if its domain proves that it is genuine.", \
	  .fields = VIEW_FIELDS(__VA_ARGS__ SENDER_NAME_FIELD), \
	  .done = "Allowed {name}.", \
	  .prepare = (on_allow) }, \
	{ .name = "remove", \
	  .label = "Remove", \
	  .verb = prefix ".remove", \
	  .title = "Remove this entry?", \
	  .text = "New mail from this sender will be filtered like any other mail.", \
	  .fields = VIEW_FIELDS(__VA_ARGS__{ "name", .input = VIEW_INPUT_HIDDEN }), \
	  .done = "The entry has been removed.", \
	  .per_row = true, \
	  .prepare = (on_remove) }
#define SENDER_NAME_FIELD \
	{ \
		"name", "Address or domain", VIEW_INPUT_TEXT, "A domain includes its subdomains." \
	}

/* Hooks for prepare(). */
const char *sender_block_prepare(struct visit *visit, json_t *request);
const char *sender_allow_prepare(struct visit *visit, json_t *request);
/* Appends the buttons and the table. answer may be NULL. */
void senders_view(struct visit *visit, const struct view_form *forms, const json_t *answer);

#endif
