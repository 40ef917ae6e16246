/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The envelope and the header of a message on its way through the filters. Addresses are paths without brackets. */
#ifndef PORCUPINED_PROTOCOL_MILTER_DRAFT_H
#define PORCUPINED_PROTOCOL_MILTER_DRAFT_H

#include "porcupined/protocol/milter/header.h"

#define MILTER_ADDED_MAX 1000u /* recipients that the filters may add to a message */
#define MILTER_TEXT_MAX 400    /* bytes of a filter's reply text or reason that are kept */

struct milter_recipient {
	size_t address; /* offset in texts */
	bool added, removed;
};

/* A zeroed one is empty. After an error it can only be freed. */
struct milter_draft {
	struct milter_header header;
	struct keel_buffer texts;
	struct keel_buffer recipients; /* struct milter_recipient */
	size_t sender;                 /* offset in texts */
	unsigned added;
	bool sender_changed;
	bool quarantined;
	char reason[MILTER_TEXT_MAX + 1]; /* of the quarantine; printable ASCII */
};

/* These describe the message as it was received; the sender is required. They return 0 or -ENOMEM. */
int milter_draft_set_sender(struct milter_draft *draft, const char *address);
int milter_draft_list_recipient(struct milter_draft *draft, const char *address);
/* to must be empty. Returns 0 or -ENOMEM. */
int milter_draft_copy(struct milter_draft *to, const struct milter_draft *from);
void milter_draft_free(struct milter_draft *draft);

static inline const char *milter_draft_text(const struct milter_draft *draft, size_t offset)
{
	return (const char *)draft->texts.data + offset;
}

static inline struct milter_recipient *milter_draft_recipients(const struct milter_draft *draft, size_t *n)
{
	*n = draft->recipients.len / sizeof(struct milter_recipient);
	return (struct milter_recipient *)(void *)draft->recipients.data;
}

/* A filter's edits. Brackets are optional. They return 0, -EINVAL for an invalid address, -E2BIG or -ENOMEM. */
int milter_draft_change_sender(struct milter_draft *draft, const char *path);
int milter_draft_add_recipient(struct milter_draft *draft, const char *path);
int milter_draft_remove_recipient(struct milter_draft *draft, const char *path);

#endif
