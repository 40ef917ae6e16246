/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An index of a calendar object for the decisions of this directory. A part is one VEVENT or VTODO: the master, or the
 * override of one instance. The functions record their first error in itip->error, and do no harm after it.
 */
#ifndef PORCUPINED_PROTOCOL_ITIP_OBJECT_H
#define PORCUPINED_PROTOCOL_ITIP_OBJECT_H

#include <strings.h>

#include "porcupined/protocol/itip/itip.h"

#define ITIP_MASTER INT64_MIN /* the ID of a master; that of an instance is its RECURRENCE-ID */

/* The server's own state in a stored object. No message carries it, in either direction. */
#define ITIP_PRIVATE "X-OSNC-"
#define ITIP_REVISION ITIP_PRIVATE "REVISION"   /* struct itip_revision; clients rewrite SEQUENCE and DTSTAMP */
#define ITIP_SENDER ITIP_PRIVATE "SENDER"       /* the proven sender of the first invitation */
#define ITIP_RECIPIENT ITIP_PRIVATE "RECIPIENT" /* the attendee whose copy this is */
#define ITIP_DERIVED ITIP_PRIVATE "DERIVED"     /* marks an override that exists only to hold answers */
#define ITIP_RETITLED ITIP_PRIVATE "RETITLED"   /* the attendee has edited the title or the place */
#define ITIP_STAMP ITIP_PRIVATE "STAMP"         /* parameter of ATTENDEE: the DTSTAMP of the last reply */
#define ITIP_ADDED ITIP_PRIVATE "ADDED"         /* parameter of an ATTENDEE that the invitation lacked */

/* Parameter in a message: the instance of each such EXDATE takes place, but without each such ATTENDEE. */
#define ITIP_UNINVITED "X-OSNC-UNINVITED"

/* RFC 6638, 3.2.9 */
#define ITIP_STATUS "SCHEDULE-STATUS"
#define ITIP_STATUS_SENT "1.1"
#define ITIP_STATUS_ANSWERED "2.0"
#define ITIP_STATUS_INVALID "3.7"

struct itip_revision {
	int64_t sequence, stamp;
};

struct itip_attendee {
	const char *address;
	struct content_line *line;
	enum itip_answer answer;
	bool is_served; /* its SCHEDULE-AGENT is the server */
	bool is_forced; /* SCHEDULE-FORCE-SEND */
};

struct itip_part {
	struct content_line *line;
	size_t n_lines, n_bytes;
	int64_t id;
	struct itip_revision written;   /* SEQUENCE and DTSTAMP */
	struct itip_revision exchanged; /* ITIP_REVISION; without it, SEQUENCE and 0 */
	int64_t modified;               /* LAST-MODIFIED, or 0 */
	struct calendar_range time;
	bool has_time, is_all_day, is_cancelled, is_derived;
	int64_t until, count; /* of the rule: a day as YYYYMMDD, and a number; or 0 */
	/* Digests that do not depend on the order of lines. */
	uint64_t rule, text, roster, alarms;
	struct itip_attendee *attendees; /* those with an address, sorted by it */
	size_t n_attendees;
	struct itip_attendee *self; /* the user, or NULL; see itip_object_identify() */

	/* For the decision at work. */
	bool is_due;    /* a message must carry this part */
	bool is_spared; /* the cancellation or exclusion does not apply to it */
};

/* A zeroed one stands for an absent object. */
struct itip_object {
	struct message_text source;
	bool is_of_days; /* a message that concerns an all-day series */
	struct content_line *calendar, *organizer_line;
	const char *uid, *organizer;
	struct itip_part *parts, *master; /* sorted by ID */
	size_t n_parts;
	int64_t *exclusions; /* the master's EXDATEs, sorted */
	size_t n_exclusions;
	bool is_identified;
	struct itip_known *known; /* sorted by address */
	size_t n_known;
};

#define ITIP_EACH_PART(part, object) \
	for (struct itip_part *part = (object)->parts; part && part < (object)->parts + (object)->n_parts; part++)
#define ITIP_EACH_ATTENDEE(attendee, part) \
	for (struct itip_attendee *attendee = (part)->attendees; \
	     attendee && attendee < (part)->attendees + (part)->n_attendees; attendee++)

static inline bool itip_is_same(const char *a, const char *b)
{
	return a && b && !strcasecmp(a, b);
}

/* RFC 5546, 2.1.5. Returns less than, equal to or greater than 0. */
static inline int itip_revision_compare(struct itip_revision a, struct itip_revision b)
{
	if (a.sequence != b.sequence)
		return a.sequence < b.sequence ? -1 : 1;
	return (a.stamp > b.stamp) - (a.stamp < b.stamp);
}

/* ---- itip.c ---- */

void itip_fail(struct itip *itip, int error);
void itip_refuse(struct itip *itip, enum content_fault fault, const char *cause);
int itip_result(const struct itip *itip);
/* Returns zeroed memory, or NULL. */
void *itip_take(struct itip *itip, size_t n, size_t size);
/* Returns a copy with a NUL, or "". */
const char *itip_keep(struct itip *itip, struct keel_buffer *text);
bool itip_owns(struct itip *itip, const char *address);
/* Returns the DTSTAMP for a message that follows one with the given stamp. */
int64_t itip_stamp_next(const struct itip *itip, int64_t last);
/* Whether a time from a client's clock is within an hour of now. */
bool itip_is_recent(const struct itip *itip, int64_t time);
uint64_t itip_digest(uint64_t seed, const void *data, size_t len);
/* Returns the address in a mailto URI, as itip_address() does. */
const char *itip_mailto(struct content *content, const char *uri);

/* ---- object.c ---- */

/* Text that is not a calendar object gives an absent one. */
void itip_object_read(struct itip *itip, struct message_text text, struct itip_object *out);
/* Rebuilds the index after parts were added or removed. */
void itip_object_index(struct itip *itip, struct itip_object *object);
/* Whether it is absent, or an event whose last instance has ended. */
bool itip_object_is_over(struct itip *itip, const struct itip_object *object);
int64_t itip_time_id(const struct calendar_time *time, bool is_all_day);
bool itip_object_excludes(const struct itip_object *object, int64_t id);
struct itip_part *itip_part_find(const struct itip_object *object, int64_t id);
/* The part that describes an instance: its override, or else the master. NULL for an excluded one. */
struct itip_part *itip_part_for(const struct itip_object *object, int64_t id);
struct itip_attendee *itip_attendee_find(const struct itip_part *part, const char *address);
/* Whether the organizer has listed the user, who may else have been added as the member of a group. */
bool itip_part_names(struct itip *itip, const struct itip_part *part, const char *self);
/* Whether the part names an attendee, other than the organizer, whom the other part does not name. */
bool itip_part_names_more(struct itip *itip, const struct itip_part *part, const struct itip_part *other,
			  const char *organizer);
bool itip_line_is_served(struct itip *itip, const struct content_line *line);
int64_t itip_attendee_stamp(struct itip *itip, const struct itip_attendee *attendee);

/* ---- self.c ---- */

/* As itip_owns(), but it remembers the answers. */
bool itip_object_owns(struct itip *itip, struct itip_object *object, const char *address);
/* Sets each part's self, now and in every later index. Returns whether any part lists the user. */
bool itip_object_identify(struct itip *itip, struct itip_object *object);
bool itip_object_lists_user(struct itip *itip, const struct itip_object *object);
/* A part can list the user twice. Makes self the line in which a client has changed the answer. */
void itip_self_follow_answer(struct itip *itip, struct itip_object *object, struct itip_part *part,
			     const struct itip_part *base);
/* The line of the base that the part's self continues, or NULL. That of a group's member outlasts a rename. */
const struct itip_attendee *itip_self_before(struct itip *itip, const struct itip_part *part,
					     const struct itip_part *base);

/* ---- part.c: base is the earlier version of a part, or the master of an override ---- */

struct calendar_range itip_part_time(const struct itip_part *part, int64_t id);
/* Whether answers no longer hold (RFC 6638, 3.2.8). */
bool itip_part_is_moved(const struct itip_part *part, const struct itip_part *base);
/* Whether anything differs that attendees need to know. */
bool itip_part_differs(const struct itip_part *part, const struct itip_part *base);
/*
 * A small object can cause much work, since each instance can copy or read the whole master. These count one such pass,
 * and return false beyond the limit.
 */
bool itip_part_charge(struct itip *itip, const struct itip_part *part);
bool itip_line_charge(struct itip *itip, const struct content_line *line);
/* As itip_part_for(), for a caller that reads the result's lines. */
const struct itip_part *itip_part_base(struct itip *itip, const struct itip_object *before, int64_t id);
bool itip_instance_exists(struct itip *itip, const struct itip_part *master, int64_t id);
/* Adds a copy to the parent. Given a master and an instance's ID, the copy is an override for that instance. */
struct content_line *itip_part_copy(struct itip *itip, struct content *content, struct content_line *parent,
				    const struct itip_part *part, int64_t id);
/* Gives an instance that the master describes an override of its own. The caller rebuilds the index. */
void itip_instance_split(struct itip *itip, const struct itip_object *object, int64_t id);
/* Removes the EXDATE of an instance from the lines of the master. */
void itip_instance_include(struct itip *itip, const struct itip_object *object, int64_t id);
/* Whether a line is one user's own business, such as an alarm. */
bool itip_line_is_personal(const struct content_line *line);
/* Removes the personal lines, the server's state and the parameters of RFC 6638. */
void itip_part_strip(struct content *content, struct content_line *part);
/* Gives a part the base's property, or none if the base has none. */
void itip_part_inherit(struct itip *itip, struct content_line *part, const struct itip_part *base, const char *name);
void itip_sequence_set(struct content *content, struct content_line *part, int64_t sequence);
void itip_revision_set(struct itip *itip, struct content_line *part, struct itip_revision revision);
/* A stamp of 0 is none. */
void itip_answer_set(struct itip *itip, struct itip_attendee *attendee, enum itip_answer answer, int64_t stamp);

/* ---- the decisions ---- */

void itip_organizer_change(struct itip *itip, struct itip_object *before, struct itip_object *after,
			   enum itip_basis basis);
void itip_attendee_change(struct itip *itip, struct itip_object *before, struct itip_object *after,
			  const struct itip_change *change);
/* Sets the user's answer for the series and instances of the invitation, and replies. */
void itip_attendee_answer(struct itip *itip, struct itip_object *stored, const struct itip_object *invitation,
			  enum itip_answer answer);
bool itip_message_is_ours(const struct itip_object *message);
/* Whether a message with a master is newer than a stored override, which a still later series may have spared. */
bool itip_override_lags(const struct itip_part *old, const struct itip_object *message);
/* Sets is_spared in the parts to which the user is invited despite the CANCEL. Returns whether it has edited any. */
bool itip_removal_spare(struct itip *itip, const struct itip_object *cancel, struct itip_object *stored);
/* The same for the exclusions of a series that have ITIP_UNINVITED. It takes those that it spares out of the request. */
bool itip_uninvited_spare(struct itip *itip, const struct itip_object *request, struct itip_object *stored);
enum itip_outcome itip_reply_apply(struct itip *itip, const struct itip_message *message, struct itip_object *stored,
				   const struct itip_receipt *receipt);

#endif
