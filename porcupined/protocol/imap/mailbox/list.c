// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * LIST and LSUB (RFC 3501 6.3.8, 6.3.9) with their extensions (RFC 5258, RFC 5819, RFC 6154). All names that play a part are gathered, sorted
 * and told once: mailboxes, subscriptions, and the levels above them.
 */
#include <errno.h>

#include "porcupined/protocol/imap/mailbox/name.h"
#include "porcupined/protocol/imap/mailbox/status.h"
#include "porcupined/protocol/imap/mailbox/use.h"
#include "porcupined/protocol/imap/session.h"
#include "tools/lib/keel/sort.h"

#define ROWS_MAX 65536u /* names and their different levels, of mailboxes and of subscriptions */
#define PATTERNS_MAX 4096u
#define YIELD_STEPS 65536u /* of matching: octets of a pattern times those of a name */
#define MATCH_STEPS 64u    /* that any match costs */

enum name_fact {
	EXISTS = 1 << 0,
	SUBSCRIBED = 1 << 1,
	CHILD = 1 << 2,            /* a mailbox is below it */
	CHILD_SUBSCRIBED = 1 << 3, /* a subscribed name is below it */
};

struct row {
	const char *name; /* of a level: the start of a longer one */
	size_t len;
	const struct imap_mailbox *mailbox; /* with EXISTS */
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
	bool root;                   /* only the delimiter is asked for */
	struct keel_buffer patterns; /* each with its NUL */
	size_t n;                    /* patterns in the command */
};

/* s->next is the row that is due. */
struct imap_listing {
	struct request request;
	struct keel_buffer mailboxes;     /* struct imap_mailbox */
	struct keel_buffer subscriptions; /* names with their NULs */
	struct keel_buffer rows;          /* point into both */
	bool is_incomplete;               /* mailboxes that are shared with the user are missing */
	size_t steps;                     /* since the last yield */
};

void imap_listing_end(struct imap_session *s)
{
	struct imap_listing *l = s->listing;

	if (!l)
		return;
	keel_buffer_free(&l->request.patterns);
	keel_buffer_free(&l->mailboxes);
	keel_buffer_free(&l->subscriptions);
	keel_buffer_free(&l->rows);
	s->listing = NULL;
}

size_t imap_listing_memory(const struct imap_session *s)
{
	const struct imap_listing *l = s->listing;

	return l ? l->request.patterns.cap + l->mailboxes.cap + l->subscriptions.cap + l->rows.cap : 0;
}

/* ---- the names -------------------------------------------------------------------------------------------- */

static int add_mailbox(const struct imap_mailbox *mailbox, void *mailboxes)
{
	return keel_buffer_append(mailboxes, mailbox, sizeof(*mailbox));
}

static int add_subscription(const char *name, void *subscriptions)
{
	return keel_buffer_append(subscriptions, name, strlen(name) + 1);
}

static struct row *row_at(const struct imap_listing *l, size_t i)
{
	return (struct row *)(void *)l->rows.data + i;
}

static size_t rows_count(const struct imap_listing *l)
{
	return l->rows.len / sizeof(struct row);
}

/* A failure stays in l->rows. */
static void row_add(struct imap_listing *l, struct row row)
{
	keel_buffer_append(&l->rows, &row, sizeof(row));
}

static bool row_is_inbox(const struct row *row)
{
	return row->len == strlen("INBOX") && !memcmp(row->name, "INBOX", row->len);
}

/* INBOX first, then as octets. */
static int compare(const void *a, const void *b)
{
	const struct row *x = a, *y = b;
	int order = row_is_inbox(y) - row_is_inbox(x);

	if (!order)
		order = memcmp(x->name, y->name, x->len < y->len ? x->len : y->len);
	return order ? order : (x->len > y->len) - (x->len < y->len);
}

/* Adds the levels above the rows from that one on. Sorted names share theirs with their neighbours. */
static void add_levels(struct imap_listing *l, size_t first, unsigned facts)
{
	const size_t end = rows_count(l);
	const char *previous = "";

	if (first < end)
		keel_sort(row_at(l, first), end - first, sizeof(struct row), compare);
	for (size_t i = first; i < end && !l->rows.failed; i++) {
		const char *name = row_at(l, i)->name, *at = name;

		while (*at && *at == previous[at - name])
			at++;
		for (at = strchr(at, IMAP_DELIMITER); at; at = strchr(at + 1, IMAP_DELIMITER))
			row_add(l, (struct row){ name, (size_t)(at - name), .facts = facts });
		previous = name;
	}
}

static int rows_build(struct imap_listing *l)
{
	const struct imap_mailbox *mailbox = (const struct imap_mailbox *)(const void *)l->mailboxes.data;
	size_t first;

	for (size_t i = 0; i < l->mailboxes.len / sizeof(*mailbox); i++)
		row_add(l, (struct row){ mailbox[i].name, strlen(mailbox[i].name), &mailbox[i], EXISTS });
	add_levels(l, 0, CHILD);
	first = rows_count(l);
	for (size_t i = 0; i < l->mailboxes.len / sizeof(*mailbox); i++)
		if (mailbox[i].subscribed)
			row_add(l, (struct row){ mailbox[i].name, strlen(mailbox[i].name), .facts = SUBSCRIBED });
	for (size_t at = 0; at < l->subscriptions.len;) {
		const char *name = (const char *)l->subscriptions.data + at;

		row_add(l, (struct row){ name, strlen(name), .facts = SUBSCRIBED });
		at += strlen(name) + 1;
	}
	add_levels(l, first, CHILD_SUBSCRIBED);
	return l->rows.failed;
}

static void uses_assign(struct row *rows, size_t n)
{
	struct row *holder[IMAP_USES] = { NULL };
	uint64_t best[IMAP_USES] = { 0 };

	for (size_t i = 0; i < n; i++) {
		uint64_t score = 0;
		const uint32_t uses = rows[i].mailbox && !rows[i].mailbox->owner
					      ? imap_use_score(rows[i].mailbox, rows[i].facts & SUBSCRIBED, &score)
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

static int gather_shared(struct imap_session *s, struct imap_listing *l, struct keel_buffer *out)
{
	const struct keel_buffer *patterns = &l->request.patterns;
	bool any_shared = false, all_shared = true;
	int ret;

	for (size_t at = 0; at < patterns->len; at += strlen((const char *)patterns->data + at) + 1) {
		any_shared |= imap_pattern_may_be_shared((const char *)patterns->data + at);
		all_shared &= imap_name_is_shared(s, (const char *)patterns->data + at);
	}
	if (!any_shared || l->request.only_special)
		return 0;
	ret = s->backend->sharing->mailboxes(s->arg, add_mailbox, &l->mailboxes);
	/* A client takes a name that a successful LIST omits for deleted. */
	l->is_incomplete = ret == -EREMOTEIO;
	if (l->is_incomplete)
		return 0;
	if (ret != -EAGAIN || all_shared)
		return ret;
	/* The failure of another user's shard must not keep a client from the user's own mailboxes. */
	imap_warn(s, IMAP_REASON_LIST_INCOMPLETE, out);
	return 0;
}

/* One row a name, with all that is known of it. */
static int gather(struct imap_session *s, struct imap_listing *l, struct keel_buffer *out)
{
	struct row *row;
	size_t kept = 0;
	int ret = s->backend->mailboxes(s->arg, add_mailbox, &l->mailboxes);

	if (!ret && imap_shares(s))
		ret = gather_shared(s, l, out);
	if (!ret)
		ret = s->backend->subscriptions(s->arg, add_subscription, &l->subscriptions);
	if (!ret)
		ret = rows_build(l);
	if (!ret)
		ret = imap_reserve(s, imap_listing_memory(s), 0);
	if (ret || !l->rows.len)
		return ret;
	row = row_at(l, 0);
	keel_sort(row, rows_count(l), sizeof(*row), compare);
	for (size_t i = 0; i < rows_count(l); i++) {
		if (!kept || compare(&row[kept - 1], &row[i]))
			row[kept++] = row[i];
		row[kept - 1].facts |= row[i].facts;
		/* As in imap_find(), the user's own mailbox hides another user's of that name. */
		if (row[i].mailbox && (!row[kept - 1].mailbox || !row[i].mailbox->owner))
			row[kept - 1].mailbox = row[i].mailbox;
	}
	l->rows.len = kept * sizeof(*row);
	uses_assign(row, kept);
	return 0;
}

/* ---- the answer ---------------------------------------------------------------------------------------------- */

static void tell(const struct request *r, const struct row *row, const char *name, bool for_children,
		 struct keel_buffer *out)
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
	imap_name_append(out, name, r->utf8);
	if (for_children && !r->lsub)
		keel_buffer_puts(out, " (\"CHILDINFO\" (\"SUBSCRIBED\"))");
	keel_buffer_puts(out, "\r\n");
}

/* Returns 1, 0 or -errno. */
static int matches(const struct imap_session *s, struct imap_listing *l, const char *name, bool only_levels)
{
	const struct keel_buffer *patterns = &l->request.patterns;
	const size_t name_len = strlen(name);

	for (size_t at = 0, len; at < patterns->len; at += len + 1) {
		const char *pattern = (const char *)patterns->data + at;

		len = strlen(pattern);
		l->steps += (len + 1) * name_len + MATCH_STEPS;
		if (l->steps >= YIELD_STEPS) {
			const int ret = imap_yield(s);

			if (ret)
				return ret;
			l->steps = 0;
		}
		if (only_levels && (!len || pattern[len - 1] != '%'))
			continue;
		if (imap_name_matches(pattern, name))
			return 1;
	}
	return 0;
}

static int answer(const struct imap_session *s, struct imap_listing *l, const struct row *row, struct keel_buffer *out)
{
	const struct request *r = &l->request;
	const bool wanted = r->only_subscribed ? row->facts & SUBSCRIBED : row->facts & (EXISTS | CHILD);
	/* RFC 3501 6.3.9, RFC 5258 3.5: a name stands for those below it that are subscribed and do not match */
	const bool for_children = (r->lsub ? !wanted : r->recursive) && r->only_subscribed &&
				  (row->facts & CHILD_SUBSCRIBED);
	char name[IMAP_NAME_MAX];
	int ret;

	if (r->only_special && !row->uses)
		return 0;
	if (!wanted && !for_children)
		return 0;
	memcpy(name, row->name, row->len);
	name[row->len] = '\0';
	ret = matches(s, l, name, r->lsub && !wanted);
	if (ret <= 0)
		return ret;
	tell(r, row, name, for_children, out);
	if (!r->status || !row->mailbox || !(imap_mailbox_rights(row->mailbox) & IMAP_RIGHT_READ))
		return 0;
	ret = imap_yield(s); /* counting recent messages may walk the mailbox */
	return ret ? ret : imap_status_append(s, row->mailbox, r->status, out);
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
	char joined[IMAP_NAME_MAX];

	do {
		if (!imap_take_pattern(c, &pattern))
			return false;
		r->root = !several && !pattern.len;
		/* what is no name matches none */
		if (++r->n <= PATTERNS_MAX && imap_pattern_read(reference, &pattern, r->utf8, joined))
			keel_buffer_append(&r->patterns, joined, strlen(joined) + 1);
	} while (several && imap_take(c, ' '));
	return !several || imap_take(c, ')');
}

/* Returns false if the command has ended. */
static bool begin(struct imap_session *s, struct imap_cursor *c, bool lsub, struct keel_buffer *out)
{
	struct imap_text reference;
	struct request *r;
	int ret;

	if (keel_buffer_reserve(&s->plan, sizeof(*s->listing))) {
		imap_fail(s, -ENOMEM, out);
		return false;
	}
	s->listing = (struct imap_listing *)(void *)s->plan.data;
	*s->listing = (struct imap_listing){ .request = { .lsub = lsub, .only_subscribed = lsub, .utf8 = s->rev2 },
					     .mailboxes.limit = ROWS_MAX * sizeof(struct imap_mailbox),
					     .rows.limit = ROWS_MAX * sizeof(struct row) };
	r = &s->listing->request;
	if ((!lsub && imap_take(c, '(') && !take_selection(c, r)) || !imap_take_astring(c, &reference) ||
	    !imap_take(c, ' ') || !take_patterns(c, &reference, r) ||
	    (!lsub && imap_take(c, ' ') && !take_return(c, r)) || c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return false;
	}
	if (r->n > PATTERNS_MAX) {
		imap_refuse(s, IMAP_REASON_LIST_PATTERNS, out);
		return false;
	}
	/* RFC 3501 6.3.8: the empty name asks for the delimiter */
	if (r->root) {
		imap_untagged(out, lsub ? "LSUB (\\Noselect) \"/\" \"\"" : "LIST (\\Noselect) \"/\" \"\"");
		imap_done(s, NULL, "Listed", out);
		return false;
	}
	ret = r->patterns.failed ? r->patterns.failed : gather(s, s->listing, out);
	if (ret == -EMSGSIZE)
		imap_refuse(s, IMAP_REASON_LIST_LEVELS, out);
	else if (ret)
		imap_fail(s, ret, out);
	return !ret;
}

static void run(struct imap_session *s, struct imap_cursor *c, bool lsub, struct keel_buffer *out)
{
	int ret = 0;

	if (!s->begun && !begin(s, c, lsub, out))
		return;
	while (!ret && s->next < rows_count(s->listing)) {
		if (out->len >= s->full)
			return;
		ret = answer(s, s->listing, row_at(s->listing, s->next++), out);
	}
	if (ret)
		imap_fail(s, ret, out);
	else if (s->listing->is_incomplete)
		imap_refuse(s, IMAP_REASON_LIST_INCOMPLETE, out);
	else
		imap_done(s, NULL, "Listed", out);
}

IMAP_HANDLER(imap_list)
{
	run(s, c, false, out);
}

IMAP_HANDLER(imap_lsub)
{
	run(s, c, true, out);
}
