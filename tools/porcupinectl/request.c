// SPDX-License-Identifier: GPL-2.0-or-later
/* The requests of the commands for accounts, domains, the queue and the store. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/account/password.h"
#include "tools/lib/keel/number.h"
#include "tools/porcupinectl/command.h"

static int set_address(json_t *request, const char *text)
{
	return json_object_set_new(request, "address", json_string(text)) ? -EINVAL : 0;
}

static int bad_utf8(struct keel_buffer *error, const char *text)
{
	keel_buffer_printf(error, "%s is not UTF-8", text);
	return -EINVAL;
}

int fill_address(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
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
		keel_buffer_printf(error, "'%s' is not a size: use bytes, a suffix k, M, G or T, unlimited or default",
				   text);
		return -EINVAL;
	}
	return json_object_set_new(request, "quota", json_integer((json_int_t)quota)) ? -ENOMEM : 0;
}

int fill_user_add(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	int ret = fill_address(given, operands, n, request, error);

	if (!ret && given->quota)
		ret = fill_quota(given->quota, request, error);
	if (!ret && given->name)
		ret = operand_set(request, "name", given->name, error);
	return ret ? ret : fill_password(given, request, error);
}

int fill_passwd(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = fill_address(given, operands, n, request, error);

	return ret ? ret : fill_password(given, request, error);
}

int fill_quota_set(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = fill_address(given, operands, n, request, error);

	return ret ? ret : fill_quota(operands[1], request, error);
}

int fill_domain(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (n && json_object_set_new(request, "domain", json_string(operands[0])))
		return bad_utf8(error, operands[0]);
	if (given->force)
		json_object_set_new(request, "force", json_true());
	return 0;
}

/* An entry's number, "all", or a domain. */
int fill_entries(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	uint64_t entry;

	if (!n)
		return 0;
	if (!keel_number_parse(operands[0], KEEL_DECIMAL, UINT64_MAX, &entry))
		return json_object_set_new(request, "entry", json_integer((json_int_t)entry)) ? -ENOMEM : 0;
	if (!strcmp(operands[0], "all"))
		return json_object_set_new(request, "all", json_true()) ? -ENOMEM : 0;
	return fill_domain(given, operands, n, request, error);
}

int fill_compact(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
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

int fill_backup(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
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

int fill_user_import(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	int ret = set_path(request, operands[0], error);

	if (!ret)
		ret = set_optional(request, "domain", given->domain, error);
	return ret ? ret : set_optional(request, "scheme", given->scheme, error);
}

int fill_transfer(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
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

int fill_level(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	return n && json_object_set_new(request, "level", json_string(operands[0])) ? bad_utf8(error, operands[0]) : 0;
}
