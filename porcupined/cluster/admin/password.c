// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb dashboard.password. A cluster stores the hash with its settings; a lone node has it in a file. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "porcupined/account/password.h"
#include "porcupined/cluster/admin/settings.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/text.h"

#define BLANKS " \t\r\n"
#define HASH_LENGTH (KEEL_WEB_DIGEST_SIZE - 1)

/* A second line names the cluster's password that the first one overrides; 'overridden' is "" without one. */
static int hash_read(const char *path, char hash[KEEL_WEB_DIGEST_SIZE], char overridden[KEEL_WEB_DIGEST_SIZE])
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char text[3 * KEEL_WEB_DIGEST_SIZE] = "";
	const char *start;

	if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
		return -errno;
	start = text + keel_text_bom(text, sizeof(text));
	start += strspn(start, BLANKS);
	if (strspn(start, "0123456789abcdef") != HASH_LENGTH)
		return -EBADMSG;
	snprintf(hash, KEEL_WEB_DIGEST_SIZE, "%.*s", HASH_LENGTH, start);
	start += HASH_LENGTH;
	snprintf(overridden, KEEL_WEB_DIGEST_SIZE, "%.*s", HASH_LENGTH, start + strspn(start, BLANKS));
	return 0;
}

int settings_password_get(const char *path, json_t *stored, char hash[KEEL_WEB_DIGEST_SIZE])
{
	const char *shared = json_string_value(json_object_get(stored, NODE_PASSWORD_NAME));
	char overridden[KEEL_WEB_DIGEST_SIZE] = "";
	const int err = hash_read(path, hash, overridden);

	if (!shared || strlen(shared) != HASH_LENGTH)
		return err;
	if (strcmp(overridden, shared) != 0)
		memcpy(hash, shared, KEEL_WEB_DIGEST_SIZE);
	return 0;
}

/* 'overridden' may be NULL. */
static int hash_write(const char *path, const char *hash, const char *overridden, struct keel_buffer *error)
{
	char text[2 * KEEL_WEB_DIGEST_SIZE + 1];
	int err;

	if (overridden)
		snprintf(text, sizeof(text), "%s\n%.*s\n", hash, HASH_LENGTH, overridden);
	else
		snprintf(text, sizeof(text), "%s\n", hash);
	err = keel_disk_replace(path, text, strlen(text), true);
	if (err)
		keel_buffer_printf(error, "cannot write dashboard.password_file %s: %s", path, strerror(-err));
	return err;
}

static int hash_store(const struct admin *admin, const char *hash, json_t *answer, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	json_auto_t *report = settings_report_get();
	const char *shared = json_string_value(json_object_get(json_object_get(report, "stored"), NODE_PASSWORD_NAME));
	int err;

	if (!admin->node->member && !shared)
		return hash_write(admin->password_file, hash, NULL, error);
	err = settings_store(admin->node, NODE_PASSWORD_NAME, hash, answer, &why);
	if (!err) {
		/* The old password must not return with cluster unset, and scripts copy this file. */
		if (hash_write(admin->password_file, hash, NULL, &why))
			json_object_set_new(answer, "note", json_string(keel_buffer_text(&why)));
		return 0;
	}
	if (err != -EAGAIN) {
		keel_buffer_printf(error, "cannot store the password: %s",
				   why.len ? keel_buffer_text(&why) : strerror(-err));
		return err;
	}
	/* The operator needs the dashboard most when the cluster is in trouble. */
	json_object_set_new(answer, "note",
			    json_sprintf("the password applies only to this node: %s", keel_buffer_text(&why)));
	return hash_write(admin->password_file, hash, shared, error);
}

int settings_password_adopt(const struct admin *admin, json_t *stored, struct keel_buffer *error)
{
	json_auto_t *outcome = json_object();
	char hash[KEEL_WEB_DIGEST_SIZE];

	if (!admin->node->has_console || json_object_get(stored, NODE_PASSWORD_NAME))
		return 0;
	if (settings_password_get(admin->password_file, stored, hash))
		return 0;
	return settings_store(admin->node, NODE_PASSWORD_NAME, hash, outcome, error);
}

int settings_password_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	char password[PASSWORD_GENERATED], hash[KEEL_WEB_DIGEST_SIZE];
	json_auto_t *answer = NULL;
	int err;

	if (!admin->node->has_console) {
		keel_buffer_puts(error, "the dashboard is off; set dashboard.listen and restart the node");
		return -EINVAL;
	}
	err = password_generate(password);
	if (err)
		return err;
	keel_web_password_hash(password, hash);
	answer = json_pack("{s:s}", "password", password);
	password_wipe(password, sizeof(password));
	err = answer ? hash_store(admin, hash, answer, error) : -ENOMEM;
	if (err)
		return err;
	*result = json_incref(answer);
	return 0;
}
