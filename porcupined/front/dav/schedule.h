/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects the decisions of protocol/itip/ with a user's calendars. */
#ifndef PORCUPINED_FRONT_DAV_SCHEDULE_H
#define PORCUPINED_FRONT_DAV_SCHEDULE_H

#include "porcupined/front/dav/methods.h"
#include "porcupined/protocol/itip/itip.h"

#define SCHEDULE_NONCE_BYTES 12

/* The person for whom a copy of a meeting stands, and in whose name its changes are sent. */
struct dav_holder {
	enum { DAV_HOLDER_USER, DAV_HOLDER_OWNER, DAV_HOLDER_COLLEAGUE } kind;
	const char *address;
	struct dav_place home; /* a calendar that the person owns or, for a colleague, writes */
	bool takes_part; /* false for an owner who is the holder for want of another, and for the user in an own calendar */
	bool is_organizer;
	bool has_other; /* copy, in an own calendar; not known for the user's copy in an own calendar */
};

/* One decision. It must not move. */
struct dav_schedule {
	struct dav_exchange *exchange;
	struct dav_holder holder;
	char nonce[2 * SCHEDULE_NONCE_BYTES + 1];
	struct itip itip;
	struct dav_mail mails[ITIP_MAILS_MAX];
};

/* An event in a calendar that the user may write. Its version is 0 if there is none. */
struct dav_found {
	struct dav_place place;
	struct dav_item item;
	struct dav_holder holder;
};

/* ---- schedule_holder.c: the results are 0 or -errno ---- */

struct dav_holder dav_holder_of_user(const struct dav_exchange *exchange);
bool dav_holder_matches(const struct dav_holder *found, const struct dav_holder *wanted);
/* The item need not be stored yet. */
int dav_holder_find(struct dav_exchange *exchange, const struct dav_collection *calendar, const char *uid,
		    const struct dav_item *item, struct dav_holder *out);

struct dav_search {
	const char *uid;
	const struct dav_holder *holder;
	const struct dav_place *except; /* or NULL */
	bool is_own_only;
	bool is_for_deletion; /* a shared calendar's copy counts only if it is fresh, but then also if it is private */
	struct dav_found *blocker; /* if not NULL, gets another person's copy in the user's default calendar */
};

/* Finds the holder's copy, first in the user's own calendars. */
int dav_copy_find(struct dav_exchange *exchange, const struct dav_search *search, struct dav_found *out);

/* ---- schedule.c ---- */

/* Begins in the user's name. Returns 0 or -errno. A zeroed structure may be passed to the exit too. */
int dav_schedule_init(struct dav_schedule *schedule, struct dav_exchange *exchange);
void dav_schedule_exit(struct dav_schedule *schedule);
void dav_schedule_act_as(struct dav_schedule *schedule, const struct dav_holder *holder);
/*
 * Decides on a PUT or DELETE of the item. The change's data may then point to an edited copy. Returns 0 or an error for
 * dav_schedule_fail().
 */
int dav_schedule_change(struct dav_schedule *schedule, const struct dav_collection *collection,
			const struct dav_item *item, struct collection_change *change);
/* Applies the change and queues the decision's mail, as dav_home_change() does. */
int dav_schedule_commit(struct dav_schedule *schedule, const struct dav_place *place, struct collection_change *change);
/* As dav_fail(), and explains why mail was refused. */
void dav_schedule_fail(struct dav_schedule *schedule, int error);

/* ---- schedule_inbox.c ---- */

/* Stores a message, and removes the oldest ones. The name is optional. Returns 0 or -errno. */
int dav_inbox_add(struct dav_exchange *exchange, const struct itip_message *message, const char *name);
/* Writes a resource name that depends only on the bytes. Returns 0 or -ENOMEM. */
int dav_name_derive(const void *data, size_t len, char out[RESOURCE_NAME_MAX + 1]);

/* ---- schedule_actions.c and schedule_busy.c ---- */

dav_handler dav_itip_receive, dav_itip_show, dav_itip_answer, dav_outbox_post;

#endif
