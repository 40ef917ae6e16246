// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The option --hostname of `setup` and `cluster join`. The node may not write its settings file, so this program edits
 * the file with the caller's rights. It edits only the installed file: a path from the node could be any file.
 */
#include <errno.h>
#include <regex.h>
#include <strings.h>
#include <unistd.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/node/command/refusal.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/paths.h"
#include "tools/porcupinectl/command.h"

#define SETTINGS_PATH OSNC_SYSCONFDIR "/porcupine/porcupined.conf"
#define ASSIGNMENT "hostname[ \t]*[=:][ \t]*\"[^\"]*\";?"

int hostname_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	char name[256];

	if (address_domain(text, name) || !strchr(name, '.') || !name[strspn(name, "0123456789.")])
		return usage_fail(error, "%s is not a full host name, such as mail.example.org", text);
	return text_read(request, member, name, error);
}

static bool line_find(const char *text, const char *pattern, regmatch_t *match)
{
	regex_t regex;
	bool is_found;

	if (regcomp(&regex, pattern, REG_EXTENDED | REG_NEWLINE))
		return false;
	is_found = !regexec(&regex, text, 1, match, 0);
	regfree(&regex);
	return is_found;
}

/* Replaces the active assignment, or else the shipped comment. A file with neither gets a further line. */
static int settings_edit(struct keel_buffer *old, const char *name, struct keel_buffer *new)
{
	const char *text = keel_buffer_text(old);
	regmatch_t match;

	if (!text)
		return -ENOMEM;
	if (strlen(text) != old->len)
		return -EILSEQ;
	if (!line_find(text, "^[ \t]*" ASSIGNMENT, &match) && !line_find(text, "^#" ASSIGNMENT, &match))
		return keel_buffer_printf(new, "%s\nhostname = \"%s\";\n", text, name);
	return keel_buffer_printf(new, "%.*shostname = \"%s\";%s", (int)match.rm_so, text, name, text + match.rm_eo);
}

/* Writes in place, so that the file keeps its owner, permissions and links, and may be a container's mount. */
static int settings_write(const struct keel_buffer *text)
{
	KEEL_AUTO_CLOSE int fd = open(SETTINGS_PATH, O_WRONLY | O_CLOEXEC);
	const int ret = fd < 0 ? -errno : keel_disk_write(fd, text->data, text->len);

	if (ret)
		return ret;
	return ftruncate(fd, (off_t)text->len) || fsync(fd) ? -errno : 0;
}

/* Returns whether the node has agreed. */
static bool rename_ask(struct hostname_change *change, const char *verb, json_t **answer)
{
	json_auto_t *request = json_pack("{s:s}", "verb", verb);

	json_decref(keel_take(*answer));
	change->status = ask_daemon(change->global, request, answer);
	return !change->status && json_is_true(json_object_get(*answer, "ok"));
}

static bool rename_refuse(json_t **answer, json_t *refusal)
{
	json_decref(*answer);
	*answer = refusal;
	return false;
}

static bool rename_perform(struct hostname_change *change, const char *name, json_t **answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer edited = { 0 };
	int ret = keel_disk_read(AT_FDCWD, SETTINGS_PATH, &change->original);

	if (!ret)
		ret = settings_edit(&change->original, name, &edited);
	if (!ret && access(SETTINGS_PATH, W_OK))
		ret = -errno;
	change->is_written = !ret;
	if (!ret)
		ret = settings_write(&edited);
	if (ret)
		return rename_refuse(answer, refusal_new(ret, NULL, "cannot set hostname in %s: %s", SETTINGS_PATH,
							 strerror(-ret)));
	if (!rename_ask(change, "reload", answer) || !rename_ask(change, "site.show", answer))
		return false;
	if (!strcmp(text_of(*answer, "hostname"), name))
		return true;
	return rename_refuse(answer, refusal_new(-EINVAL, NULL,
						 "the node does not take its hostname from %s: set hostname in the "
						 "node's own settings, and omit --hostname",
						 SETTINGS_PATH));
}

bool hostname_change_apply(struct hostname_change *change, const char *name, json_t **answer)
{
	if (!rename_ask(change, "cluster.status", answer))
		return false;
	if (!strcmp(text_of(*answer, "state"), "single"))
		return rename_perform(change, name, answer);
	if (!rename_ask(change, "site.show", answer))
		return false;
	if (!strcasecmp(text_of(*answer, "hostname"), name))
		return true;
	return rename_refuse(answer, refusal_new(-EINVAL, NULL,
						 "cannot rename %s to %s: the node is in a cluster, whose nodes find "
						 "it by its name; a new machine must run the command itself, and a "
						 "mistyped name is corrected in %s, with a restart",
						 text_of(*answer, "hostname"), name, SETTINGS_PATH));
}

void hostname_change_exit(struct hostname_change *change)
{
	json_auto_t *answer = NULL;

	if (change->is_written && !change->is_kept) {
		const int ret = settings_write(&change->original);

		if (ret)
			fprintf(stderr, "porcupinectl: cannot restore %s: %s\n", SETTINGS_PATH, strerror(-ret));
		else if (!change->status)
			rename_ask(change, "reload", &answer);
	}
	keel_buffer_free(&change->original);
}
