// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs: what each needs, and where it runs. */
#include <errno.h>

#include "porcupined/protocol/imap/fetch/download.h"
#include "porcupined/protocol/imap/session.h"
#include "porcupined/protocol/imap/string.h"

#define EARLY IMAP_STATE_EARLY
#define IN IMAP_STATE_IN
#define ANY IMAP_STATE_ANY
#define SELECTED IMAP_STATE_SELECTED

/* clang-format off */
static const struct imap_command commands[] = {
	{ "CAPABILITY",   imap_capability,   ANY },
	{ "NOOP",         imap_noop,         ANY },
	{ "LOGOUT",       imap_logout,       ANY, .leaves = true, .closes = true },
	{ "ID",           imap_id,           ANY },
	{ "STARTTLS",     imap_starttls,     EARLY },
	{ "LOGIN",        imap_login,        EARLY },
	{ "AUTHENTICATE", imap_authenticate, EARLY },
	{ "ENABLE",       imap_enable,       IN },
	{ "COMPRESS",     imap_compress,     IN },
	{ "IDLE",         imap_idle,         IN },
	{ "NAMESPACE",    imap_namespace,    IN },
	{ "SELECT",       imap_select,       IN, .works = true, .attempts = true, .closes = true },
	{ "EXAMINE",      imap_examine,      IN, .works = true, .attempts = true, .closes = true },
	{ "CREATE",       imap_create,       IN, .works = true },
	{ "DELETE",       imap_delete,       IN, .works = true },
	{ "RENAME",       imap_rename,       IN, .works = true },
	{ "SUBSCRIBE",    imap_subscribe,    IN, .works = true },
	{ "UNSUBSCRIBE",  imap_unsubscribe,  IN, .works = true },
	{ "LIST",         imap_list,         IN, .works = true },
	{ "LSUB",         imap_lsub,         IN, .works = true },
	{ "STATUS",       imap_status,       IN, .works = true, .attempts = true },
	{ "APPEND",       imap_append,       IN, .works = true, .attempts = true },
	{ "GETQUOTA",     imap_getquota,     IN, .works = true },
	{ "GETQUOTAROOT", imap_getquotaroot, IN, .works = true },
	{ "SETACL",       imap_setacl,       IN, .works = true, .acl = true },
	{ "DELETEACL",    imap_deleteacl,    IN, .works = true, .acl = true },
	{ "GETACL",       imap_getacl,       IN, .works = true, .acl = true },
	{ "LISTRIGHTS",   imap_listrights,   IN, .works = true, .acl = true },
	{ "MYRIGHTS",     imap_myrights,     IN, .works = true, .acl = true },
	{ "XIDENTITIES",  imap_identities,   IN, .works = true },
	{ "XCOLLECTION",  imap_collection,   IN, .works = true },
	{ "XINVITATION",  imap_invitation,   IN, .works = true },
	{ "XCOLLEAGUES",  imap_colleagues,   IN, .works = true },
	{ "CHECK",        imap_noop,         SELECTED },
	{ "CLOSE",        imap_close,        SELECTED, .works = true },
	{ "UNSELECT",     imap_unselect,     SELECTED, .leaves = true, .closes = true },
	{ "EXPUNGE",      imap_expunge,      SELECTED, .works = true, .uid = true },
	{ "SEARCH",       imap_search,       SELECTED, .works = true, .attempts = true, .uid = true, .numbers = true },
	{ "SORT",         imap_sort,         SELECTED, .works = true, .uid = true, .numbers = true },
	{ "THREAD",       imap_thread,       SELECTED, .works = true, .uid = true, .numbers = true },
	{ "FETCH",        imap_fetch,        SELECTED, .works = true, .attempts = true, .uid = true, .numbers = true },
	{ "STORE",        imap_store,        SELECTED, .works = true, .attempts = true, .uid = true, .numbers = true },
	{ "COPY",         imap_copy,         SELECTED, .works = true, .uid = true },
	{ "MOVE",         imap_move,         SELECTED, .works = true, .uid = true },
};
/* clang-format on */

static const struct imap_command *find(const struct imap_text *verb)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++)
		if (imap_text_is(verb, commands[i].name))
			return &commands[i];
	return NULL;
}

void imap_command_rewind(struct imap_session *s)
{
	imap_fetching_end(s);
	imap_searching_end(s);
	imap_listing_end(s);
	keel_buffer_free(&s->plan);
	keel_buffer_free(&s->chosen);
	keel_buffer_free(&s->found);
	s->begun = s->some_gone = s->torn = s->rewinding = s->submitted = s->may_resume = false;
	s->next = 0;
}

void imap_command_end(struct imap_session *s)
{
	imap_command_rewind(s);
	imap_append_forget(s);
	if (imap_shares(s))
		s->backend->sharing->forget(s->arg);
	s->view.reviewed = false;
	s->command = NULL;
	s->reporting = IMAP_REPORTING_NONE;
	s->by_uid = false;
	s->tag[0] = '\0';
}

bool imap_keep_tag(struct imap_session *s, struct imap_cursor *c)
{
	struct imap_text tag;

	s->tag[0] = '\0';
	if (!imap_take_tag(c, IMAP_TAG_MAX, &tag))
		return false;
	memcpy(s->tag, tag.at, tag.len);
	s->tag[tag.len] = '\0';
	return true;
}

void imap_run(struct imap_session *s, struct keel_buffer *out)
{
	struct imap_cursor c = { s->line.data, s->line.data + s->line.len };
	const struct imap_command *command;
	struct imap_text verb;

	if (!imap_keep_tag(s, &c)) {
		imap_error(s, IMAP_REASON_NO_TAG, out);
		return;
	}
	if (!imap_take(&c, ' ') || !imap_take_atom(&c, &verb)) {
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
		return;
	}
	if (imap_text_is(&verb, "UID") && imap_take(&c, ' ') && imap_take_atom(&c, &verb))
		s->by_uid = true;
	command = find(&verb);
	if (!command || (s->by_uid && !command->uid) || (command->acl && !s->config->acl)) {
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
		return;
	}
	if (!(command->states & s->state)) {
		imap_error(s, IMAP_REASON_BAD_STATE, out);
		return;
	}
	s->command = command;
	if (command->run != imap_fetch)
		imap_download_end(s);
	/* arguments, if there are any, stand behind one space */
	if (!imap_take(&c, ' ') && c.at != c.end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	s->args = (size_t)(c.at - s->line.data);
	s->begun = false;
	s->view.reviewed = false;
	if (command->works || s->view.shared || (command->leaves && s->view.recent_unsaved))
		s->mode = IMAP_MODE_WORK;
	else
		command->run(s, &c, out);
}

/* ---- those that need nobody --------------------------------------------------------------------------------- */

static bool no_arguments(struct imap_session *s, const struct imap_cursor *c, struct keel_buffer *out)
{
	if (c->at == c->end)
		return true;
	imap_error(s, IMAP_REASON_SYNTAX, out);
	return false;
}

IMAP_HANDLER(imap_capability)
{
	if (!no_arguments(s, c, out))
		return;
	keel_buffer_puts(out, "* CAPABILITY ");
	imap_capabilities_append(s, out);
	keel_buffer_puts(out, "\r\n");
	imap_done(s, NULL, "Capabilities listed", out);
}

IMAP_HANDLER(imap_noop)
{
	if (no_arguments(s, c, out))
		imap_done(s, NULL, "Done", out);
}

IMAP_HANDLER(imap_logout)
{
	if (!no_arguments(s, c, out))
		return;
	imap_recent_save(s);
	/* what has changed no longer matters */
	imap_leave(s);
	imap_untagged(out, "BYE Logging out");
	imap_done(s, NULL, "Goodbye", out);
	s->mode = IMAP_MODE_CLOSE;
}

/* RFC 2971; what the client says of itself is passed over. */
IMAP_HANDLER(imap_id)
{
	if (c->at == c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	imap_untagged(out, "ID (\"name\" \"porcupined\")");
	imap_done(s, NULL, "Done", out);
}

IMAP_HANDLER(imap_enable)
{
	struct imap_text name;
	bool condstore = false, qresync = false, rev2 = false;

	do {
		if (!imap_take_atom(c, &name)) {
			imap_error(s, IMAP_REASON_SYNTAX, out);
			return;
		}
		condstore |= imap_text_is(&name, "CONDSTORE");
		qresync |= imap_text_is(&name, "QRESYNC");
		rev2 |= imap_text_is(&name, "IMAP4rev2");
	} while (imap_take(c, ' '));
	if (!no_arguments(s, c, out))
		return;
	s->condstore |= condstore || qresync;
	s->qresync |= qresync;
	s->rev2 |= rev2;
	keel_buffer_printf(out, "* ENABLED%s%s%s\r\n", condstore ? " CONDSTORE" : "", qresync ? " QRESYNC" : "",
			   rev2 ? " IMAP4rev2" : "");
	imap_done(s, NULL, "Enabled", out);
}

/* RFC 4978 3 */
IMAP_HANDLER(imap_compress)
{
	if (!s->config->compress) {
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
	} else if (!imap_take_word(c, "DEFLATE") || c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
	} else if (s->compressed) {
		imap_refuse(s, IMAP_REASON_COMPRESSED, out);
	} else {
		s->compressed = s->compress_due = true;
		imap_done(s, NULL, "Begin compression", out);
	}
}

IMAP_HANDLER(imap_idle)
{
	if (!no_arguments(s, c, out))
		return;
	keel_buffer_puts(out, "+ Idling\r\n");
	s->mode = IMAP_MODE_IDLE;
	imap_session_changed(s, out);
}

/* For the webmail only: the account's display name, and the addresses that it may send as, its own first. */
IMAP_HANDLER(imap_identities)
{
	struct keel_buffer texts = { 0 };
	const char *separator = "* XIDENTITIES ";
	int ret = -EOPNOTSUPP;

	if (!no_arguments(s, c, out))
		return;
	if (s->backend->identities)
		ret = s->backend->identities(s->arg, &texts);
	for (size_t at = 0, len; !ret && at < texts.len; at += len + 1) {
		len = strlen((const char *)texts.data + at);
		keel_buffer_puts(out, separator);
		imap_string_append(out, texts.data + at, len);
		separator = at ? " " : " (";
	}
	if (!ret)
		keel_buffer_puts(out, ")\r\n");
	keel_buffer_free(&texts);
	if (ret == -EOPNOTSUPP)
		imap_error(s, IMAP_REASON_UNKNOWN_COMMAND, out);
	else
		imap_end(s, ret, out);
}

IMAP_HANDLER(imap_namespace)
{
	if (!no_arguments(s, c, out))
		return;
	if (imap_shares(s))
		imap_untagged(out, "NAMESPACE ((\"\" \"/\")) ((\"" IMAP_SHARED_PREFIX "\" \"/\")) NIL");
	else
		imap_untagged(out, "NAMESPACE ((\"\" \"/\")) NIL NIL");
	imap_done(s, NULL, "Done", out);
}
