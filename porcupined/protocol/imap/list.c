// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * LIST and LSUB (RFC 3501 6.3.8, 6.3.9) with their extensions (RFC 5258, RFC 5819, RFC 6154). All names that play a part are gathered, sorted
 * and told once: mailboxes, subscriptions, and the levels above them.
 */
#include "porcupined/protocol/imap/name.h"
#include "porcupined/protocol/imap/session.h"
#include "porcupined/protocol/imap/status.h"
#include "porcupined/protocol/imap/use.h"
#include "tools/lib/keel/sort.h"

#define ROWS_MAX 65536u /* levels of all names, of mailboxes and of subscriptions */
#define PATTERNS_MAX 16

enum name_fact {
	EXISTS = 1 << 0,
	SUBSCRIBED = 1 << 1,
	CHILD = 1 << 2,            /* a mailbox is below it */
	CHILD_SUBSCRIBED = 1 << 3, /* a subscribed name is below it */
};

struct row {
	struct imap_mailbox mailbox; /* without EXISTS: the name only */
	unsigned facts;
	uint32_t uses;
};

/* What the client asks for. */
struct request {
	bool lsub;
	bool only_subscribed, recursive, only_special;
	bool show_subscribed;
	unsigned status;
	bool utf8;
	bool root; /* only the delimiter is asked for */
	char patterns[PATTERNS_MAX][IMAP_NAME_MAX];
	size_t n;
};

/* ---- the names -------------------------------------------------------------------------------------------- */

static int add(struct keel_buffer *rows, const struct imap_mailbox *mailbox, const char *name, size_t len,
	       unsigned facts)
{
	struct row *row;

	if (keel_buffer_reserve(rows, sizeof(*row)))
		return rows->failed;
	row = (struct row *)(void *)(rows->data + rows->len);
	if (mailbox)
		row->mailbox = *mailbox;
	memcpy(row->mailbox.name, name, len);
	row->mailbox.name[len] = '\0';
	row->facts = facts;
	row->uses = 0;
	rows->len += sizeof(*row);
	return 0;
}

static int add_levels(struct keel_buffer *rows, const char *name, unsigned facts)
{
	int ret = 0;

	for (const char *at = strchr(name, IMAP_DELIMITER); at && !ret; at = strchr(at + 1, IMAP_DELIMITER))
		ret = add(rows, NULL, name, (size_t)(at - name), facts);
	return ret;
}

static int add_mailbox(const struct imap_mailbox *mailbox, void *arg)
{
	const int ret = add(arg, mailbox, mailbox->name, strlen(mailbox->name), EXISTS);

	return ret ? ret : add_levels(arg, mailbox->name, CHILD);
}

static int add_subscription(const char *name, void *arg)
{
	const int ret = add(arg, NULL, name, strlen(name), SUBSCRIBED);

	return ret ? ret : add_levels(arg, name, CHILD_SUBSCRIBED);
}

/* INBOX first, then as octets; of the same name the one that exists first. */
static int compare(const void *a, const void *b)
{
	const struct row *x = a, *y = b;
	const bool inbox = !strcmp(x->mailbox.name, "INBOX"), other = !strcmp(y->mailbox.name, "INBOX");
	const int order = inbox != other ? (inbox ? -1 : 1) : strcmp(x->mailbox.name, y->mailbox.name);

	return order ? order : (int)(y->facts & EXISTS) - (int)(x->facts & EXISTS);
}

static void uses_assign(struct row *rows, size_t n)
{
	struct row *holder[IMAP_USES] = { NULL };
	uint64_t best[IMAP_USES] = { 0 };

	for (size_t i = 0; i < n; i++) {
		uint64_t score = 0;
		const uint32_t uses = rows[i].facts & EXISTS
					      ? imap_use_score(&rows[i].mailbox, rows[i].facts & SUBSCRIBED, &score)
					      : 0;

		for (unsigned use = 0; use < IMAP_USES; use++)
			if ((uses >> use & 1) && score > best[use]) {
				best[use] = score;
				holder[use] = &rows[i];
			}
	}
	for (unsigned use = 0; use < IMAP_USES; use++)
		if (holder[use])
			holder[use]->uses |= 1u << use;
}

/* One row a name, with all that is known of it. */
static int gather(struct imap_session *s, struct keel_buffer *rows)
{
	struct row *row;
	size_t n, kept = 0;
	int ret = s->backend->mailboxes(s->arg, add_mailbox, rows);

	if (!ret)
		ret = s->backend->subscriptions(s->arg, add_subscription, rows);
	if (ret)
		return ret;
	row = (struct row *)(void *)rows->data;
	n = rows->len / sizeof(*row);
	keel_sort(row, n, sizeof(*row), compare);
	for (size_t i = 0; i < n; i++)
		if (kept && !strcmp(row[kept - 1].mailbox.name, row[i].mailbox.name))
			row[kept - 1].facts |= row[i].facts;
		else if (kept++ != i)
			row[kept - 1] = row[i];
	rows->len = kept * sizeof(*row);
	uses_assign(row, kept);
	return 0;
}

/* ---- the answer ---------------------------------------------------------------------------------------------- */

static void tell(const struct request *r, const struct row *row, bool for_children, struct keel_buffer *out)
{
	keel_buffer_puts(out, r->lsub ? "* LSUB (" : "* LIST (");
	if (r->lsub) {
		keel_buffer_puts(out, for_children ? "\\Noselect" : "");
	} else {
		keel_buffer_puts(out, row->facts & CHILD ? "\\HasChildren" : "\\HasNoChildren");
		if (!(row->facts & EXISTS))
			keel_buffer_puts(out, " \\Noselect \\NonExistent");
		if ((r->show_subscribed || r->only_subscribed) && (row->facts & SUBSCRIBED))
			keel_buffer_puts(out, " \\Subscribed");
		imap_uses_append(out, row->uses);
	}
	keel_buffer_puts(out, ") \"/\" ");
	imap_name_append(out, row->mailbox.name, r->utf8);
	if (for_children && !r->lsub)
		keel_buffer_puts(out, " (\"CHILDINFO\" (\"SUBSCRIBED\"))");
	keel_buffer_puts(out, "\r\n");
}

static bool matches(const struct request *r, const struct row *row, bool only_levels)
{
	for (size_t i = 0; i < r->n; i++) {
		const size_t len = strlen(r->patterns[i]);

		if (only_levels && (!len || r->patterns[i][len - 1] != '%'))
			continue;
		if (imap_name_matches(r->patterns[i], row->mailbox.name))
			return true;
	}
	return false;
}

static int answer(const struct imap_session *s, const struct request *r, const struct row *row, struct keel_buffer *out)
{
	const bool wanted = r->only_subscribed ? row->facts & SUBSCRIBED : row->facts & (EXISTS | CHILD);
	/* RFC 3501 6.3.9, RFC 5258 3.5: a name stands for those below it that are subscribed and do not match */
	const bool for_children = (r->lsub ? !wanted : r->recursive) && r->only_subscribed &&
				  (row->facts & CHILD_SUBSCRIBED);

	if (r->only_special && !row->uses)
		return 0;
	if (!(wanted || for_children) || !matches(r, row, r->lsub && !wanted))
		return 0;
	tell(r, row, for_children, out);
	return r->status && (row->facts & EXISTS) ? imap_status_append(s, &row->mailbox, r->status, out) : 0;
}

/* ---- the question ----------------------------------------------------------------------------------------------- */

static bool take_selection(struct imap_cursor *c, struct request *r)
{
	while (!imap_take(c, ')')) {
		if (imap_take_word(c, "SUBSCRIBED"))
			r->only_subscribed = true;
		else if (imap_take_word(c, "RECURSIVEMATCH"))
			r->recursive = true;
		else if (imap_take_word(c, "SPECIAL-USE"))
			r->only_special = true;
		else if (!imap_take_word(c, "REMOTE")) /* there are none */
			return false;
		imap_take(c, ' ');
	}
	return imap_take(c, ' ') && (!r->recursive || r->only_subscribed || r->only_special);
}

static bool take_return(struct imap_cursor *c, struct request *r)
{
	if (!imap_take_word(c, "RETURN") || !imap_take(c, ' ') || !imap_take(c, '('))
		return false;
	while (!imap_take(c, ')')) {
		if (imap_take_word(c, "SUBSCRIBED"))
			r->show_subscribed = true;
		else if (imap_take_word(c, "STATUS")) {
			if (!imap_take(c, ' ') || !imap_status_take(c, &r->status))
				return false;
		} else if (!imap_take_word(c, "CHILDREN") && !imap_take_word(c, "SPECIAL-USE")) { /* always told */
			return false;
		}
		imap_take(c, ' ');
	}
	return true;
}

static bool take_patterns(struct imap_cursor *c, const struct imap_text *reference, struct request *r)
{
	const bool several = imap_take(c, '(');
	struct imap_text pattern;

	do {
		if (r->n == PATTERNS_MAX || !imap_take_pattern(c, &pattern))
			return false;
		r->root = !several && !pattern.len;
		/* what is no name matches none */
		if (imap_pattern_read(reference, &pattern, r->utf8, r->patterns[r->n]))
			r->n++;
	} while (several && imap_take(c, ' '));
	return !several || imap_take(c, ')');
}

static void run(struct imap_session *s, struct imap_cursor *c, struct request *r, struct keel_buffer *out)
{
	struct imap_text reference;
	struct keel_buffer rows;
	const struct row *row;
	int ret;

	if ((!r->lsub && imap_take(c, '(') && !take_selection(c, r)) || !imap_take_astring(c, &reference) ||
	    !imap_take(c, ' ') || !take_patterns(c, &reference, r) ||
	    (!r->lsub && imap_take(c, ' ') && !take_return(c, r)) || c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	/* RFC 3501 6.3.8: the empty name asks for the delimiter */
	if (r->root) {
		imap_untagged(out, r->lsub ? "LSUB (\\Noselect) \"/\" \"\"" : "LIST (\\Noselect) \"/\" \"\"");
		imap_done(s, NULL, "Listed", out);
		return;
	}
	keel_buffer_init(&rows, ROWS_MAX * sizeof(*row));
	ret = gather(s, &rows);
	row = (const struct row *)(const void *)rows.data;
	for (size_t i = 0; !ret && i < rows.len / sizeof(*row); i++)
		ret = answer(s, r, &row[i], out);
	keel_buffer_free(&rows);
	if (ret)
		imap_fail(s, ret, out);
	else
		imap_done(s, NULL, "Listed", out);
}

IMAP_HANDLER(imap_list)
{
	struct request r = { .utf8 = s->rev2 };

	run(s, c, &r, out);
}

IMAP_HANDLER(imap_lsub)
{
	struct request r = { .lsub = true, .only_subscribed = true, .utf8 = s->rev2 };

	run(s, c, &r, out);
}
