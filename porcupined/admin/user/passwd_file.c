// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/user/passwd_file.h"

#include <string.h>
#include <strings.h>

#include "porcupined/mail/mail.h"
#include "porcupined/node/hazard.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/size.h"

#define BLANKS " \t"
#define FIELDS_UNUSED 5 /* uid, gid, gecos, home, shell */

static char *blanks_trim(char *text)
{
	char *end = text + strlen(text);

	while (end > text && strchr(BLANKS, end[-1]))
		*--end = '\0';
	return text + strspn(text, BLANKS);
}

/* "*:storage=KIBIBYTES" or "*:bytes=BYTES". Other limits, and the rules of single mailboxes, are dropped. */
static bool quota_rule_parse(char *rule, struct passwd_line *out, bool *kept)
{
	*kept = !strcmp(strsep(&rule, ":"), "*");
	for (const bool root = *kept; root && rule;) {
		char *value = strsep(&rule, ":");
		const char *name = strsep(&value, "=");
		const bool storage = !strcmp(name, "storage");

		if (!value || (!storage && strcmp(name, "bytes") != 0))
			*kept = false;
		else if (keel_size_parse(value, storage ? 'K' : 'B', &out->quota))
			return false;
		else if (!out->quota)
			out->quota = MAIL_QUOTA_UNLIMITED;
	}
	return true;
}

static const char *extra_parse(char *value, struct passwd_line *out, struct keel_buffer *dropped)
{
	static const char *const locations[] = { "userdb_mail", "userdb_mail_path", "userdb_mail_driver",
						 "userdb_home", "userdb_uid",       "userdb_gid" };
	const char *name = strsep(&value, "=");
	bool valid = true, kept = !*name;

	for (size_t i = 0; i < KEEL_COUNT(locations); i++)
		kept |= !strcmp(name, locations[i]);
	if (!strcmp(name, "nologin") || !strcmp(name, "fail")) {
		out->password = NULL;
		kept = true;
	} else if (value && !strncmp(name, "userdb_quota_rule", strlen("userdb_quota_rule"))) {
		valid = quota_rule_parse(value, out, &kept);
		kept &= out->quota != 0;
	} else if (value && !strcmp(name, "userdb_quota_storage_size")) {
		if (hazard_quota_lacks_unit(value))
			return "a quota below 1 MiB needs a unit, as in 500M or 2G";
		valid = !strcmp(value, "unlimited") || !keel_size_parse(value, 'B', &out->quota);
		if (!out->quota)
			out->quota = MAIL_QUOTA_UNLIMITED;
		kept = true;
	}
	if (!kept)
		keel_buffer_printf(dropped, " %s", name);
	return valid ? NULL : "the quota is not a size such as 500M or 2G";
}

/* With a clear-text scheme, the asterisks would become the password. */
static bool password_is_masked(const char *password)
{
	const char *scheme_end = *password == '{' ? strchr(password, '}') : NULL;
	const char *text = scheme_end ? scheme_end + 1 : password;

	return strchr(text, '*') && !text[strspn(text, "*" BLANKS)];
}

const char *passwd_line_parse(char *line, struct passwd_line *out, struct keel_buffer *dropped)
{
	const char *cause = NULL;
	char *password;

	*out = (struct passwd_line){ 0 };
	line += strspn(line, BLANKS);
	if (!*line || *line == '#')
		return NULL;
	out->user = blanks_trim(strsep(&line, ":"));
	if (!line || !*out->user)
		return "the line does not begin with USER:PASSWORD";
	password = strsep(&line, ":");
	/* Blanks can be part of a clear-text password. */
	if (strncasecmp(password, "{PLAIN}", 7) != 0 && strncasecmp(password, "{CLEAR", 6) != 0 &&
	    strpbrk(password, "{$"))
		password = blanks_trim(password);
	if (!strcmp(password, "x"))
		return "the password is in /etc/shadow: import the lines of that file";
	out->password = *password && *password != '!' && !password_is_masked(password) ? password : NULL;
	for (size_t i = 0; i < FIELDS_UNUSED; i++)
		if (line && !strncmp(strsep(&line, ":"), "userdb_", 7))
			return "extra fields must follow the seventh colon";
	/* What /etc/shadow has here is no extra field. */
	if (line && !line[strspn(line, ":0123456789")])
		return NULL;
	while (!cause && line)
		cause = extra_parse(strsep(&line, BLANKS), out, dropped);
	return cause;
}
