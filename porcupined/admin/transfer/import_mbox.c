// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages of an mbox file. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/message/message.h"
#include "porcupined/admin/transfer/decompress.h"
#include "porcupined/admin/transfer/import.h"
#include "porcupined/admin/transfer/mbox.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/text.h"

#define PIECE 4096
#define PEEK 512

enum mbox_part {
	PART_STATE, /* the fields that an export writes before a message, up to Status */
	PART_HEADER,
	PART_BODY,
};

struct mbox {
	struct import *im;
	FILE *from;
	const char *path; /* for messages */
	const char *mailbox;
	uint64_t size;
	char piece[PIECE];            /* of a line, with a NUL after it */
	size_t n;                     /* bytes in piece */
	bool dated;                   /* the first separator has a date */
	bool empty;                   /* the last line was, or there is none */
	bool pending;                 /* that line may belong to the format, and was not taken yet */
	struct import_target *target; /* NULL until a message needs it */
	uint32_t uidvalidity, last_uid;
	uint32_t uid; /* of the previous message; UINT32_MAX once one had none */
	uint64_t expunged;
	bool labelled; /* a message so far had Gmail's labels */

	/* The current message. */
	uint64_t number;
	char separator[PIECE];
	bool takeout;
	enum mbox_part part;
	struct mbox_header header;
	enum mbox_field field; /* that the current line adds to, or MBOX_FIELDS */
	bool hidden;           /* the current line is left out of the message */
};

/* A message that is too large is left out, the others are not. */
static int mbox_check(struct mbox *m, int ret)
{
	if (ret != -EFBIG)
		return ret;
	import_message_drop(m->im);
	transfer_complain(m->im->t, ret, "%s: message %" PRIu64 " is %s", m->path, m->number, transfer_reason(ret));
	return 0;
}

static int mbox_take(struct mbox *m, const char *data, size_t n)
{
	return mbox_check(m, import_message_append(m->im, data, n));
}

static int mbox_progress(const struct mbox *m)
{
	struct transfer *t = m->im->t;

	t->done = (uint64_t)ftello(m->from);
	t->total = m->size;
	return transfer_progress(t, t->done, t->total);
}

/* Reads ahead without moving. The result is a string. */
static size_t mbox_peek(const struct mbox *m, int64_t offset, char out[PEEK])
{
	const ssize_t n = pread(fileno(m->from), out, PEEK - 1, offset);

	out[n > 0 ? n : 0] = '\0';
	return n > 0 ? (size_t)n : 0;
}

static void piece_read(struct mbox *m)
{
	int c = 0;

	m->n = 0;
	while (c != '\n' && m->n < sizeof(m->piece) - 1 && (c = getc_unlocked(m->from)) != EOF)
		m->piece[m->n++] = (char)c;
	m->piece[m->n] = '\0';
}

/* Takes the piece and the rest of its line, which may be all of a huge file. A field's value starts after skip bytes. */
static int line_take(struct mbox *m, size_t skip)
{
	for (;; skip = 0) {
		int ret = m->hidden ? 0 : mbox_take(m, m->piece, m->n);

		if (m->field != MBOX_FIELDS &&
		    mbox_header_append(&m->header, m->field, m->piece + skip, m->n - skip) == -ENOMEM)
			ret = -ENOMEM;
		if (ret || !m->n || m->piece[m->n - 1] == '\n')
			return ret;
		piece_read(m);
		ret = mbox_progress(m);
		if (ret)
			return ret;
	}
}

/* ---- messages ---- */

static int mbox_target_open(struct mbox *m)
{
	return m->target ? 0 : import_target_open(m->im, m->mailbox, true, m->uidvalidity, m->last_uid + 1, &m->target);
}

static int64_t message_date(struct mbox *m)
{
	const char *text = mbox_header_value(&m->header, MBOX_DATE);
	int64_t date;
	int zone;

	if (mbox_separator_parse(m->separator, &date) >= MBOX_DATED ||
	    !message_date_parse(text, strlen(text), &date, &zone))
		return date;
	transfer_note(m->im->t, "%s: messages without a date got the time of the import", m->path);
	return time(NULL);
}

static int message_describe(struct mbox *m, const struct mbox_state *state, struct import_message *message)
{
	struct import *im = m->im;
	int ret = import_keywords_add(im->t, &im->flags, state->keywords, " \t,", &message->marks);

	if (!ret && state->forwarded)
		ret = import_keywords_add(im->t, &im->flags, "$Forwarded", "", &message->marks);
	if (!ret && state->mdn_sent)
		ret = import_keywords_add(im->t, &im->flags, "$MDNSent", "", &message->marks);
	message->marks.flags |= state->flags;
	message->date = message_date(m);
	/* Dovecot has not yet seen a message whose X-UID is out of order: that field is the sender's. */
	m->uid = m->uidvalidity && state->uid > m->uid && state->uid <= m->last_uid ? state->uid : UINT32_MAX;
	message->uid = m->uid == UINT32_MAX ? 0 : m->uid;
	m->labelled |= m->header.has[MBOX_LABELS];
	if (!ret && m->takeout && m->labelled)
		ret = import_labels_apply(im, mbox_header_value(&m->header, MBOX_LABELS), !im->t->how->mailbox,
					  message);
	if (ret || message->n_targets)
		return ret;
	ret = mbox_target_open(m);
	message->targets[message->n_targets++] = m->target;
	return ret;
}

static int message_end(struct mbox *m)
{
	struct import_message message = { .origin = m->separator };
	struct mbox_state state;
	bool folder_data;
	int ret = 0;

	if (!m->number)
		return 0;
	mbox_state_read(&m->header, &state);
	folder_data = m->number == 1 && m->header.has[MBOX_FOLDER_DATA] && state.uidvalidity;
	if (m->number == 1) {
		m->uidvalidity = state.uidvalidity;
		m->last_uid = state.last_uid;
	}
	if (folder_data)
		transfer_note(m->im->t, "%s: message 1 is folder data (X-IMAP), and was left out", m->path);
	m->expunged += state.expunged;
	if (!folder_data && !state.expunged) {
		ret = message_describe(m, &state, &message);
		if (!ret)
			ret = mbox_check(m, import_message_end(m->im, &message));
	}
	import_message_drop(m->im);
	return ret;
}

static int message_next(struct mbox *m)
{
	const size_t digits = strspn(m->piece + strlen("From "), "0123456789");
	int ret = message_end(m);

	snprintf(m->separator, sizeof(m->separator), "%.*s", (int)strcspn(m->piece, "\r\n"), m->piece);
	m->takeout = digits && !strncmp(m->piece + strlen("From ") + digits, "@xxx ", 5);
	m->part = strncmp(m->piece, "From " MBOX_EXPORT_SENDER " ", strlen(MBOX_EXPORT_SENDER) + 6) ? PART_HEADER
												    : PART_STATE;
	m->pending = m->empty = m->hidden = false;
	m->field = MBOX_FIELDS;
	m->number++;
	mbox_header_clear(&m->header);
	if (!ret)
		ret = line_take(m, 0);
	if (!ret)
		ret = import_message_begin(m->im);
	return ret ? ret : mbox_progress(m);
}

/* ---- lines ---- */

/* Not every writer quotes the "From " lines of a text, nor puts an empty line before a separator. */
static bool line_is_separator(struct mbox *m)
{
	char next[PEEK];
	int64_t date;
	const enum mbox_separator kind = mbox_separator_parse(m->piece, &date);

	if (!m->number)
		m->dated = kind >= MBOX_DATED;
	if (!m->number || kind == MBOX_EXACT || !m->empty)
		return !m->number || kind == MBOX_EXACT;
	if (kind == MBOX_DATED || (kind == MBOX_BARE && !m->dated))
		return true;
	mbox_peek(m, ftello(m->from), next);
	if (!mbox_is_field(next) || kind == MBOX_BARE || !m->dated)
		return mbox_is_field(next);
	transfer_complain(m->im->t, -EBADMSG,
			  "%s: a From line without a known form of date was treated as text of message %" PRIu64,
			  m->path, m->number);
	return false;
}

static int header_line_take(struct mbox *m)
{
	enum mbox_field field = mbox_field_find(m->piece);
	int ret;

	if (*m->piece == ' ' || *m->piece == '\t')
		return line_take(m, 0);
	/* In Takeout, fields of other programs are the sender's. */
	if (m->takeout ? field > MBOX_LABELS : field == MBOX_LABELS)
		field = MBOX_FIELDS;
	m->hidden = field == MBOX_LABELS ? !m->im->t->how->mailbox : field != MBOX_DATE && field != MBOX_FIELDS;
	m->field = field != MBOX_FIELDS && !m->header.has[field] ? field : MBOX_FIELDS;
	ret = line_take(m, m->field == MBOX_FIELDS ? 0 : strcspn(m->piece, ":") + 1);
	if (m->part == PART_STATE && field == MBOX_STATUS)
		m->part = PART_BODY; /* the message follows byte for byte, with any such fields of its own */
	else if (field != MBOX_KEYWORDS && field != MBOX_X_STATUS)
		m->part = PART_HEADER;
	return ret;
}

/* Whether a body that ends at offset is followed by a separator, or by the end of the file. */
static bool body_end_is_valid(const struct mbox *m, int64_t offset)
{
	char text[PEEK];
	const size_t n = mbox_peek(m, offset - 1, text);
	char *at = text + 1;
	int64_t date;

	if (!n)
		return false;
	at += !strncmp(at, "\r\n", 2) ? 2 : *at == '\n';
	if (at == text + n)
		return true;
	at[strcspn(at, "\n")] = '\0';
	return at[-1] == '\n' && !strncmp(at, "From ", 5) && mbox_separator_parse(at, &date) >= MBOX_DATED;
}

/* mutt and Dovecot state the body's length instead of quoting its "From " lines. */
static int body_counted_take(struct mbox *m)
{
	struct mbox_state state;
	int ret;

	mbox_state_read(&m->header, &state);
	if (state.length < 0 || (uint64_t)state.length > m->size ||
	    !body_end_is_valid(m, ftello(m->from) + state.length))
		return 0;
	m->pending = false;
	ret = mbox_take(m, "\n", 1);
	while (!ret && state.length) {
		m->n = fread(m->piece, 1, state.length < PIECE ? (size_t)state.length : PIECE, m->from);
		ret = m->n ? mbox_take(m, m->piece, m->n) : -EIO;
		state.length -= (int64_t)m->n;
	}
	return ret;
}

/* Returns -EBADMSG if the file does not begin with a separator. A quoted "From " loses one '>' (mboxrd). */
static int line_read(struct mbox *m)
{
	const bool in_header = m->part != PART_BODY;
	uint64_t quotes = 0;
	bool from, empty;
	int c, ret = 0;

	while ((c = getc_unlocked(m->from)) == '>')
		quotes++;
	if (ungetc(c, m->from) == EOF && !quotes)
		return 0;
	piece_read(m);
	from = !strncmp(m->piece, "From ", 5);
	empty = !quotes && strlen(m->piece) == m->n && (!strcmp(m->piece, "\n") || !strcmp(m->piece, "\r\n"));
	if (from && !quotes && line_is_separator(m))
		return message_next(m);
	if (!m->number)
		return empty ? 0 : -EBADMSG;
	if (in_header && !quotes && !empty)
		return header_line_take(m);
	m->field = MBOX_FIELDS;
	m->hidden = false;
	/* The empty line before the next separator belongs to the format, not to the message. */
	if (m->pending)
		ret = mbox_take(m, "\n", 1);
	m->pending = m->empty = empty;
	if (!ret && empty) {
		m->part = PART_BODY;
		return in_header ? body_counted_take(m) : 0;
	}
	for (uint64_t i = from; !ret && i < quotes; i++)
		ret = mbox_take(m, ">", 1);
	return ret ? ret : line_take(m, 0);
}

/* ---- files ---- */

/* Skips a byte order mark. Returns why the file cannot be read as an mbox, or NULL. */
static const char *mbox_start(struct mbox *m)
{
	char text[PEEK];
	const size_t n = mbox_peek(m, 0, text), line = strcspn(text, "\r\n");

	if (decompress_is_needed(text, n) || !strncmp(text, "PK\3\4", 4))
		return "compressed: unpack it first";
	if (keel_text_is_utf16(text, n))
		return KEEL_TEXT_UTF16;
	if (text[line] == '\r' && text[line + 1] && text[line + 1] != '\n' && strstr(text, "From "))
		return "its lines end in CR: convert them with tr '\\r' '\\n'";
	return fseeko(m->from, (off_t)keel_text_bom(text, n), SEEK_SET) ? strerror(errno) : NULL;
}

static int mbox_read(struct mbox *m)
{
	const char *cause = mbox_start(m);
	int ret = 0;

	while (!cause && !ret && !feof(m->from))
		ret = ferror(m->from) ? -EIO : line_read(m);
	if (cause || (ret == -EBADMSG && !m->number)) {
		transfer_complain(m->im->t, -EBADMSG, "%s: %s", m->path,
				  cause ? cause : "not an mbox: it does not begin with a From line");
		return 0;
	}
	if (!ret)
		ret = message_end(m);
	if (!ret && !m->labelled)
		ret = mbox_target_open(m);
	if (m->expunged)
		transfer_note(m->im->t, "%s: %" PRIu64 " messages that Thunderbird has deleted were left out", m->path,
			      m->expunged);
	return ret || !m->target ? ret : import_target_raise(m->im, m->target);
}

int import_mbox_file(struct import *im, FILE *from, const char *path, const char *mailbox)
{
	struct mbox m = { .im = im, .from = from, .path = path, .mailbox = mailbox, .empty = true };
	struct stat st;
	int ret;

	if (fstat(fileno(from), &st))
		return -errno;
	m.size = (uint64_t)st.st_size;
	ret = mbox_read(&m);
	mbox_header_free(&m.header);
	return ret;
}
