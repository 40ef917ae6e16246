// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/porcupinectl/command.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/auth/password.h"
#include "tools/lib/keel/cleanup.h"

#define AT(field) offsetof(struct given, field)
#define ROW_PASSWORD                                                                                                              \
	{ "password-file", 0, KEEL_OPTION_STRING, AT(password_file), "FILE",                                                       \
	  "Read the password from FILE; - is stdin." },                                                                \
	{ "generate", 'g', KEEL_OPTION_FLAG, AT(generate), NULL, "Generate a password and print it." },                                \
	{ "hash", 0, KEEL_OPTION_STRING, AT(hash), "STRING", "Use a crypt(3) or Dovecot password hash." },                    \
	{ "no-login", 0, KEEL_OPTION_FLAG, AT(no_login), NULL, "Set no password, which disables login." }

static const struct keel_option user_add_rows[] = {
	ROW_PASSWORD,
	{ "quota", 'q', KEEL_OPTION_STRING, AT(quota), "SIZE", "Storage quota: bytes, 500M, 2G or default." },
};
static const struct keel_option user_passwd_rows[] = { ROW_PASSWORD };
static const struct keel_option user_import_rows[] = {
	{ "domain", 0, KEEL_OPTION_STRING, AT(domain), "DOMAIN", "Domain of user names without one." },
	{ "scheme", 0, KEEL_OPTION_STRING, AT(scheme), "SCHEME", "Scheme of passwords without one (default: CRYPT)." },
};
static const struct keel_option force_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Also remove its accounts, aliases and mail." },
};
static const struct keel_option alias_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Replace an alias, or redirect a user's mail." },
	{ "domain", 0, KEEL_OPTION_STRING, AT(domain), "DOMAIN", "Domain of names that have none." },
};
static const struct keel_option script_rows[] = {
	{ "activate", 'a', KEEL_OPTION_FLAG, AT(activate), NULL, "Also make it the active script." },
};
static const struct keel_option list_rows[] = {
	{ "description", 0, KEEL_OPTION_STRING, AT(list.description), "TEXT", "The list's title, for List-Id." },
	{ "post", 0, KEEL_OPTION_STRING, AT(list.post), "WHO", "members, anyone, moderators or nobody." },
	{ "subscribe", 0, KEEL_OPTION_STRING, AT(list.subscribe), "WHO", "moderated, anyone or nobody." },
	{ "from", 0, KEEL_OPTION_STRING, AT(list.from), "list|author", "The address in the From field of posts." },
	{ "rate", 0, KEEL_OPTION_STRING, AT(list.rate), "COUNT", "Posts per author and hour; 0 is no limit." },
	{ "owner", 0, KEEL_OPTION_STRINGS, AT(list.owners), "ADDRESS", "An owner; may be repeated." },
};
static const struct keel_option role_rows[] = {
	{ "role", 0, KEEL_OPTION_STRING, AT(list.role), "ROLE", "member (default), owner, moderator or poster." },
};
static const struct keel_option dkim_rows[] = {
	{ "rotate", 0, KEEL_OPTION_FLAG, AT(rotate), NULL, "Make keys to replace the active ones." },
	{ "ed25519", 0, KEEL_OPTION_FLAG, AT(ed25519), NULL, "Add an Ed25519 key, for a second signature." },
	{ "import", 0, KEEL_OPTION_STRING, AT(key_file), "FILE", "Add the private key in this PEM file." },
	{ "selector", 0, KEEL_OPTION_STRING, AT(selector), "NAME", "Selector of the imported key." },
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Activate new keys without checking DNS." },
	{ "retire", 0, KEEL_OPTION_STRING, AT(retire), "SELECTOR", "Stop signing with this key." },
	{ "status", 0, KEEL_OPTION_FLAG, AT(status), NULL, "Show the keys and change nothing." },
};
static const struct keel_option compact_rows[] = {
	{ "min-dead", 0, KEEL_OPTION_NUMBER, AT(min_dead), "PERCENT", "Skip segments with less deleted data." },
};
static const struct keel_option backup_rows[] = {
	{ "verify", 0, KEEL_OPTION_FLAG, AT(verify), NULL, "Also check and repair the files already in DIR." },
};
static const struct keel_option restore_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Restore the intact part of a damaged backup." },
};
static const struct keel_option token_rows[] = {
	{ "lifetime", 0, KEEL_OPTION_NUMBER, AT(lifetime), "SECONDS", "Validity of the token (default: 3600)." },
};
static const struct keel_option sieve_test_rows[] = {
	{ "sender", 0, KEEL_OPTION_STRING, AT(sender), "ADDRESS", "Envelope sender; <> is the null path." },
	{ "recipient", 0, KEEL_OPTION_STRING, AT(recipient), "ADDRESS", "Envelope recipient." },
};
static const struct keel_option trace_rows[] = {
	{ "limit", 'n', KEEL_OPTION_NUMBER, AT(limit), "COUNT", "Show the newest COUNT events (default: 100)." },
};
static const struct keel_option drain_rows[] = {
	{ "cancel", 0, KEEL_OPTION_FLAG, AT(cancel), NULL, "Let the node take its share again." },
};
static const struct keel_option recover_rows[] = {
	{ "force", 'f', KEEL_OPTION_FLAG, AT(force), NULL, "Give up the other nodes." },
};
#define ROW_TRANSFER                                                                                                   \
	{ "format", 0, KEEL_OPTION_STRING, AT(format), "maildir|mbox", "Format of PATH (default: maildir)." },         \
	{ "mailbox", 'm', KEEL_OPTION_STRING, AT(mailbox), "NAME", "Transfer only this mailbox." }
static const struct keel_option transfer_rows[] = { ROW_TRANSFER };
static const struct keel_option import_rows[] = {
	ROW_TRANSFER,
	{ "add", 0, KEEL_OPTION_STRING, AT(add), "new|missing|all", "Messages to add (default: new)." },
	{ "uidl-format", 0, KEEL_OPTION_STRING, AT(uidl_format), "FORMAT", "Dovecot's pop3_uidl_format." },
};

static const struct keel_option global_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, offsetof(struct global, socket), "PATH",
	  "Control socket (default: " DEFAULT_SOCKET ")." },
	{ "store", 0, KEEL_OPTION_STRING, offsetof(struct global, store), "PATH",
	  "Open the store in PATH while no node is running." },
	{ "json", 'j', KEEL_OPTION_FLAG, offsetof(struct global, json), NULL, "Print the result as JSON." },
};

static const struct keel_options global_table = {
	.program = "porcupinectl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Manage a porcupined mail node.",
	.rows = global_rows,
	.n = KEEL_COUNT(global_rows),
	.stop_at_first = true,
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the result as JSON."
};

static int set_address(json_t *request, const char *text)
{
	return json_object_set_new(request, "address", json_string(text)) ? -EINVAL : 0;
}

static int bad_utf8(struct keel_buffer *error, const char *text)
{
	keel_buffer_printf(error, "%s is not UTF-8", text);
	return -EINVAL;
}

static int fill_address(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	return set_address(request, operands[0]) ? bad_utf8(error, operands[0]) : 0;
}

static int fill_password(const struct given *given, json_t *request, struct keel_buffer *error)
{
	char password[PASSWORD_MAX];
	bool made;
	int ret;

	if (given->generate + given->no_login + !!given->hash + !!given->password_file > 1) {
		keel_buffer_puts(error, "--password-file, --generate, --hash and --no-login exclude each other");
		return -EINVAL;
	}
	if (given->no_login)
		return 0;
	if (given->hash)
		return json_object_set_new(request, "hash", json_string(given->hash)) ? bad_utf8(error, "the hash") : 0;
	ret = secret_get(given, password, &made, error);
	if (!ret && json_object_set_new(request, "password", json_string(password)))
		ret = bad_utf8(error, "the password");
	password_wipe(password, sizeof(password));
	return ret;
}

static int fill_quota(const char *text, json_t *request, struct keel_buffer *error)
{
	uint64_t quota;

	if (size_parse(text, &quota)) {
		keel_buffer_printf(error, "%s is not a size (octets, or with k, M, G, T; or default)", text);
		return -EINVAL;
	}
	return json_object_set_new(request, "quota", json_integer((json_int_t)quota)) ? -ENOMEM : 0;
}

static int fill_user_add(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	int ret = fill_address(given, operands, n, request, error);

	if (!ret && given->quota)
		ret = fill_quota(given->quota, request, error);
	return ret ? ret : fill_password(given, request, error);
}

static int fill_passwd(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = fill_address(given, operands, n, request, error);

	return ret ? ret : fill_password(given, request, error);
}

static int fill_quota_set(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = fill_address(given, operands, n, request, error);

	return ret ? ret : fill_quota(operands[1], request, error);
}

static int fill_domain(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (n && json_object_set_new(request, "domain", json_string(operands[0])))
		return bad_utf8(error, operands[0]);
	if (given->force)
		json_object_set_new(request, "force", json_true());
	return 0;
}

/* An entry's number, "all", or a domain. */
static int fill_entries(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	char *end;
	unsigned long long entry;

	if (!n)
		return 0;
	errno = 0;
	entry = strtoull(operands[0], &end, 10);
	if (!*end && !errno && operands[0][0] != '-')
		return json_object_set_new(request, "entry", json_integer((json_int_t)entry)) ? -ENOMEM : 0;
	if (!strcmp(operands[0], "all"))
		return json_object_set_new(request, "all", json_true()) ? -ENOMEM : 0;
	return fill_domain(given, operands, n, request, error);
}

static int fill_compact(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	return json_object_set_new(request, "min_dead", json_integer((json_int_t)given->min_dead)) ? -ENOMEM : 0;
}

int set_path(json_t *request, const char *given, struct keel_buffer *error)
{
	char here[PATH_MAX], path[2 * PATH_MAX];

	if (!*given) {
		keel_buffer_puts(error, "the path is empty");
		return -EINVAL;
	}
	/* the daemon's directory is another one */
	if (given[0] == '/' || !getcwd(here, sizeof(here)))
		here[0] = '\0';
	if (snprintf(path, sizeof(path), "%s%s%s", here, *here ? "/" : "", given) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	return json_object_set_new(request, "path", json_string(path)) ? bad_utf8(error, path) : 0;
}

static int fill_backup(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (given->verify)
		json_object_set_new(request, "verify", json_true());
	if (given->force)
		json_object_set_new(request, "force", json_true());
	return set_path(request, operands[0], error);
}

static int set_optional(json_t *request, const char *name, const char *text, struct keel_buffer *error)
{
	return text && json_object_set_new(request, name, json_string(text)) ? bad_utf8(error, text) : 0;
}

static int fill_user_import(const struct given *given, char **operands, int n, json_t *request,
			    struct keel_buffer *error)
{
	int ret = set_path(request, operands[0], error);

	if (!ret)
		ret = set_optional(request, "domain", given->domain, error);
	return ret ? ret : set_optional(request, "scheme", given->scheme, error);
}

static int fill_transfer(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	int ret = fill_address(given, operands, n, request, error);

	if (!ret)
		ret = set_path(request, operands[1], error);
	if (ret)
		return ret;
	ret = set_optional(request, "format", given->format ? given->format : "maildir", error);
	if (!ret)
		ret = set_optional(request, "mailbox", given->mailbox, error);
	if (!ret)
		ret = set_optional(request, "add", given->add, error);
	return ret ? ret : set_optional(request, "uidl_format", given->uidl_format, error);
}

static int fill_level(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	return n && json_object_set_new(request, "level", json_string(operands[0])) ? bad_utf8(error, operands[0]) : 0;
}

/* clang-format off */
static const struct command rows[] = {
	{ { "status", "", "Show the state of the node.", NULL, 0, 0, 0 }, "status", NULL, show_status, false },
	{ { "user add", "ADDRESS", "Create an account.", user_add_rows, KEEL_COUNT(user_add_rows), 1, 1 }, "user.add", fill_user_add, show_added, true },
	{ { "user import", "FILE", "Create accounts from Dovecot.", user_import_rows, KEEL_COUNT(user_import_rows), 1, 1 }, "user.import", fill_user_import, show_user_import, true },
	{ { "user list", "[DOMAIN]", "List accounts.", NULL, 0, 0, 1 }, "user.list", fill_domain, show_users, true },
	{ { "user remove", "ADDRESS", "Remove an account and its mail.", NULL, 0, 1, 1 }, "user.remove", fill_address, show_removed, true },
	{ { "user passwd", "ADDRESS", "Set an account's password.", user_passwd_rows, KEEL_COUNT(user_passwd_rows), 1, 1 }, "user.passwd", fill_passwd, NULL, true },
	{ { "quota set", "ADDRESS SIZE", "Set an account's storage quota.", NULL, 0, 2, 2 }, "quota.set", fill_quota_set, NULL, true },
	{ { "domain add", "DOMAIN", "Add a local domain.", NULL, 0, 1, 1 }, "domain.add", fill_domain, show_added, true },
	{ { "domain list", "", "List local domains.", NULL, 0, 0, 0 }, "domain.list", NULL, show_domains, true },
	{ { "domain dkim", "DOMAIN", "Make and rotate DKIM keys.", dkim_rows, KEEL_COUNT(dkim_rows), 1, 1 }, "domain.dkim", dkim_fill, dkim_show, true },
	{ { "domain dns", "DOMAIN", "Print the DNS records to publish.", NULL, 0, 1, 1 }, "domain.dns", fill_domain, show_records, false },
	{ { "domain remove", "DOMAIN", "Remove a local domain.", force_rows, KEEL_COUNT(force_rows), 1, 1 }, "domain.remove", fill_domain, show_removed, true },
	{ { "alias add", "ADDRESS TARGET...", "Create an alias.", alias_rows, 1, 2, -1 }, "alias.add", alias_fill_add, alias_show, true },
	{ { "alias import", "FILE", "Import an aliases or virtual file.", alias_rows, KEEL_COUNT(alias_rows), 1, 1 }, "alias.import", alias_fill_import, alias_show, true },
	{ { "alias list", "[DOMAIN]", "List aliases.", NULL, 0, 0, 1 }, "alias.list", fill_domain, show_aliases, true },
	{ { "alias remove", "ADDRESS", "Remove an alias.", NULL, 0, 1, 1 }, "alias.remove", fill_address, show_removed, true },
	{ { "list create", "LIST", "Create a mailing list.", list_rows, KEEL_COUNT(list_rows), 1, 1 }, "list.create", list_fill, show_added, true },
	{ { "list set", "LIST", "Change a list's options.", list_rows, KEEL_COUNT(list_rows) - 1, 1, 1 }, "list.set", list_fill, NULL, true },
	{ { "list show", "LIST", "Show a list's options.", NULL, 0, 1, 1 }, "list.show", list_fill, list_show, true },
	{ { "list list", "[DOMAIN]", "List mailing lists.", NULL, 0, 0, 1 }, "list.list", fill_domain, list_show_all, true },
	{ { "list remove", "LIST", "Remove a mailing list.", NULL, 0, 1, 1 }, "list.remove", list_fill, show_removed, true },
	{ { "list members add", "LIST ADDRESS...", "Add or resume members.", role_rows, 1, 2, -1 }, "list.members.add", list_fill_members, list_show_counts, true },
	{ { "list members import", "LIST FILE", "Add the addresses in a file.", role_rows, 1, 2, 2 }, "list.members.import", list_fill_import, list_show_counts, true },
	{ { "list members list", "LIST", "List members.", role_rows, 1, 1, 1 }, "list.members.list", list_fill, list_show_members, true },
	{ { "list members remove", "LIST ADDRESS...", "Remove members.", role_rows, 1, 2, -1 }, "list.members.remove", list_fill_members, list_show_counts, true },
	{ { "list held", "LIST [ID]", "List held messages, or print one.", NULL, 0, 1, 2 }, "list.held.list", list_fill_held, list_show_held, true },
	{ { "list approve", "LIST ID...", "Approve held messages.", NULL, 0, 2, -1 }, "list.approve", list_fill_decide, list_show_counts, true },
	{ { "list reject", "LIST ID...", "Reject held messages.", NULL, 0, 2, -1 }, "list.reject", list_fill_decide, list_show_counts, true },
	{ { "sieve put", "ADDRESS NAME [FILE]", "Check and store a Sieve script.", script_rows, KEEL_COUNT(script_rows), 2, 3 }, "sieve.put", script_fill_put, NULL, true },
	{ { "sieve get", "ADDRESS [NAME]", "Print a Sieve script.", NULL, 0, 1, 2 }, "sieve.get", script_fill_name, script_show, true },
	{ { "sieve list", "ADDRESS", "List an account's scripts.", NULL, 0, 1, 1 }, "sieve.list", script_fill_name, script_show_list, true },
	{ { "sieve activate", "ADDRESS NAME", "Run a script on new mail.", NULL, 0, 2, 2 }, "sieve.activate", script_fill_name, NULL, true },
	{ { "sieve deactivate", "ADDRESS", "Run no script on new mail.", NULL, 0, 1, 1 }, "sieve.deactivate", script_fill_name, NULL, true },
	{ { "sieve remove", "ADDRESS NAME", "Remove an inactive script.", NULL, 0, 2, 2 }, "sieve.remove", script_fill_name, NULL, true },
	{ { "sieve import", "ADDRESS HOME", "Import Dovecot's scripts.", NULL, 0, 2, 2 }, "sieve.import", script_fill_import, script_show_import, true },
	{ { "sieve test", "SCRIPT MESSAGE", "Show what a script would do.", sieve_test_rows, KEEL_COUNT(sieve_test_rows), 2, 2 }, NULL, sieve_test_fill, sieve_test_show, true },
	{ { "queue list", "[DOMAIN]", "List the outbound queue.", NULL, 0, 0, 1 }, "queue.list", fill_domain, show_queue, true },
	{ { "queue show", "ENTRY", "Show a queue entry.", NULL, 0, 1, 1 }, "queue.show", fill_entries, show_entry, true },
	{ { "queue retry", "ENTRY|DOMAIN|all", "Send queued mail now.", NULL, 0, 1, 1 }, "queue.retry", fill_entries, show_changed, true },
	{ { "queue hold", "ENTRY|DOMAIN|all", "Hold queued mail.", NULL, 0, 1, 1 }, "queue.hold", fill_entries, show_changed, true },
	{ { "queue remove", "ENTRY|DOMAIN|all", "Delete queued mail.", NULL, 0, 1, 1 }, "queue.remove", fill_entries, show_changed, true },
	{ { "trace", "ADDRESS|MESSAGE-ID", "Show what happened to mail.", trace_rows, KEEL_COUNT(trace_rows), 1, 1 }, "trace", trace_fill, trace_show, false },
	{ { "scrub", "", "Verify all stored data.", NULL, 0, 0, 0 }, "scrub", NULL, show_scrub, true },
	{ { "compact", "", "Reclaim space of deleted mail.", compact_rows, KEEL_COUNT(compact_rows), 0, 0 }, "compact", fill_compact, show_compact, true },
	{ { "backup", "DIR", "Create or update a backup.", backup_rows, KEEL_COUNT(backup_rows), 1, 1 }, "backup", fill_backup, show_backup, true },
	{ { "restore", "DIR", "Replace the store with a backup.", restore_rows, KEEL_COUNT(restore_rows), 1, 1 }, "restore", fill_backup, show_restore, true },
	{ { "accept-loss", "", "Give up missing segments.", NULL, 0, 0, 0 }, "accept_loss", NULL, show_loss, true },
	{ { "export", "ADDRESS PATH", "Export an account's mail.", transfer_rows, KEEL_COUNT(transfer_rows), 2, 2 }, "export", fill_transfer, show_transfer, true },
	{ { "import", "ADDRESS PATH", "Import mail into an account.", import_rows, KEEL_COUNT(import_rows), 2, 2 }, "import", fill_transfer, show_transfer, true },
	{ { "cluster init", "", "Make this node a cluster of one.", NULL, 0, 0, 0 }, "cluster.init", NULL, cluster_show_status, false, true },
	{ { "cluster token", "", "Create a token for joining.", token_rows, KEEL_COUNT(token_rows), 0, 0 }, "cluster.token", cluster_fill_token, cluster_show_token, false },
	{ { "cluster join", "ADDRESS TOKEN", "Join a cluster.", NULL, 0, 2, 2 }, "cluster.join", cluster_fill_join, cluster_show_status, false, true },
	{ { "cluster status", "", "Show the health of the cluster.", NULL, 0, 0, 0 }, "cluster.status", NULL, cluster_show_status, false },
	{ { "cluster drain", "NODE", "Move all replicas off a node.", drain_rows, KEEL_COUNT(drain_rows), 1, 1 }, "cluster.drain", cluster_fill_drain, NULL, false },
	{ { "cluster remove", "NODE", "Remove a node from the cluster.", NULL, 0, 1, 1 }, "cluster.remove", cluster_fill_remove, NULL, false },
	{ { "cluster recover", "", "Continue without a majority.", recover_rows, KEEL_COUNT(recover_rows), 0, 0 }, "cluster.recover", fill_domain, cluster_show_status, false, true },
	{ { "dashboard password", "", "Set a new dashboard password.", NULL, 0, 0, 0 }, "dashboard.password", NULL, show_password, false },
	{ { "metrics", "", "Print Prometheus metrics.", NULL, 0, 0, 0 }, "metrics", NULL, show_metrics, false },
	{ { "log-level", "[LEVEL]", "Show or set the log level.", NULL, 0, 0, 1 }, "log_level", fill_level, show_level, false },
	{ { "reload", "", "Reload settings and certificate.", NULL, 0, 0, 0 }, "reload", NULL, NULL, false },
	{ { "stop", "", "Stop the node.", NULL, 0, 0, 0 }, "stop", NULL, NULL, false },
};
/* clang-format on */

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses = "0 success; 1 failure; 2 usage; 3 node unreachable; 4 damage found.",
};
