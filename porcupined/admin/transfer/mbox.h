/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The separators of an mbox, and the header fields in which its writers keep a message's state. Pure. */
#ifndef PORCUPINED_ADMIN_TRANSFER_MBOX_H
#define PORCUPINED_ADMIN_TRANSFER_MBOX_H

#include "porcupined/mail/value/types.h"
#include "tools/lib/keel/buffer.h"

#define MBOX_EXPORT_SENDER "MAILER-DAEMON"

enum mbox_separator {
	MBOX_UNDATED,
	MBOX_BARE,  /* "From " or "From -", as Thunderbird writes them */
	MBOX_DATED, /* has a date somewhere */
	MBOX_EXACT, /* a sender, a date and nothing else */
};

/* Classifies a line that begins with "From ". Sets *date, in Unix seconds, from MBOX_DATED on. */
enum mbox_separator mbox_separator_parse(const char *line, int64_t *date);
/* True if text begins with the name of a header field and a colon. */
bool mbox_is_field(const char *text);

enum mbox_field {
	MBOX_DATE,
	MBOX_LABELS,
	/* These describe the file, not the message. Dovecot and Thunderbird hide them, and so does an import. */
	MBOX_STATUS,
	MBOX_X_STATUS,
	MBOX_KEYWORDS,
	MBOX_UID,
	MBOX_FOLDER_DATA, /* X-IMAP: the whole message is not mail */
	MBOX_IMAP_BASE,
	MBOX_LENGTH,
	MBOX_MOZILLA_STATUS,
	MBOX_MOZILLA_STATUS2,
	MBOX_MOZILLA_KEYS,
	MBOX_FIELDS,
};

/* The unfolded value of the first field of each name. A zeroed one is empty. */
struct mbox_header {
	bool has[MBOX_FIELDS];
	struct keel_buffer values[MBOX_FIELDS];
};

/* Returns the field that line begins, or MBOX_FIELDS. */
enum mbox_field mbox_field_find(const char *line);
/* Adds a part of a field's value. Returns 0, -ENOMEM, or -EMSGSIZE above 64 KiB. */
int mbox_header_append(struct mbox_header *header, enum mbox_field field, const char *data, size_t n);
/* Without leading blanks; "" if there is no such field. */
const char *mbox_header_value(struct mbox_header *header, enum mbox_field field);
void mbox_header_clear(struct mbox_header *header);
void mbox_header_free(struct mbox_header *header);

struct mbox_state {
	uint32_t flags;
	const char *keywords; /* between blanks or commas; borrowed from the header */
	bool forwarded, mdn_sent;
	bool expunged;                  /* deleted in Thunderbird, but not yet compacted away */
	uint32_t uid;                   /* 0: none */
	uint32_t uidvalidity, last_uid; /* of the folder, in its first message; 0: none */
	int64_t length;                 /* of the body; -1: unknown */
};

void mbox_state_read(struct mbox_header *header, struct mbox_state *out);
/* Appends X-Status, if it is needed, and Status. Returns 0 or -errno. */
int mbox_flags_append(struct keel_buffer *out, uint32_t flags);

#endif
