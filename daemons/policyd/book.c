// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads and compiles a policy, and keeps its copies for the next start. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "daemons/policyd/lint/lint.h"
#include "daemons/policyd/manager.h"
#include "daemons/policyd/module/keyring.h"
#include "daemons/policyd/module/signer.h"
#include "daemons/policyd/saved.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/text.h"

#define POLICY_MEMORY (256ul << 20)

void book_free(struct book **book)
{
	struct book *b = keel_take(*book);

	if (!b)
		return;
	keel_arena_free(&b->arena);
	json_decref(b->signers);
	json_decref(b->warnings);
	free(b->path);
	free(b);
}

static int book_set_text(struct book *book, const char *path, const char *text, size_t length)
{
	char *copy = keel_arena_take(&book->arena, length + 1);

	book->path = strdup(path);
	if (!book->path || !copy)
		return -ENOMEM;
	if (length)
		memcpy(copy, text, length);
	book->text = copy;
	book->length = length;
	return 0;
}

static int book_read(struct book *book, const struct book_source *source)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer contents = { .limit = ACCESS_TEXT_MOST };
	const char *text;
	size_t length;
	int ret;

	if (source->active)
		return book_set_text(book, source->file, source->active->text, source->active->length);
	if (source->saved)
		contents.limit += PATH_MAX;
	ret = keel_disk_read(AT_FDCWD, source->file, &contents);
	if (!ret && !source->saved)
		ret = keel_text_decode(&contents, NULL, NULL);
	if (ret)
		return ret;
	if (!source->saved)
		return book_set_text(book, source->file, (const char *)contents.data, contents.len);
	ret = saved_policy_parse(&contents, &text, &length);
	return ret ? ret : book_set_text(book, (const char *)contents.data, text, length);
}

static int book_resolve_signers(struct book *book, struct keel_buffer *error)
{
	const int ret = signers_resolve(book->policy, book->path, &book->arena, book->signers, book->warnings);

	if (ret)
		keel_buffer_printf(error, "%s: %s", book->path, strerror(-ret));
	return ret;
}

bool path_is_configured(const char *path, const struct policyd_settings *settings)
{
	struct stat a, b;

	if (!strcmp(path, settings->policy))
		return true;
	return !stat(path, &a) && !stat(settings->policy, &b) && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

int book_persist(struct book *book, const struct policyd_settings *settings, enum manager_occasion occasion,
		 struct keel_buffer *error)
{
	const bool configured = occasion == MANAGER_RELOAD || path_is_configured(book->path, settings);
	const char *file = settings->saved_policy;
	int ret;

	if (!*file) {
		if (!configured)
			json_array_append_new(
				book->warnings,
				json_sprintf(
					"a restart of policyd will activate %s again; edit that file or set saved_policy",
					settings->policy));
		return 0;
	}
	ret = configured ? saved_policy_remove(file) : saved_policy_write(file, book->path, book->text, book->length);
	if (ret)
		keel_buffer_printf(error, "cannot update the saved policy %s: %s", file, strerror(-ret));
	return ret;
}

static bool book_is_saved_in(const struct book *book, const char *file)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer contents = { .limit = ACCESS_TEXT_MOST + PATH_MAX };
	const char *text;
	size_t length;

	if (keel_disk_read(AT_FDCWD, file, &contents) || saved_policy_parse(&contents, &text, &length))
		return false;
	if (strcmp((const char *)contents.data, book->path) != 0)
		return false;
	return length == book->length && !memcmp(text, book->text, length);
}

void book_keep_as_last_good(struct book *book, const struct policyd_settings *settings)
{
	const char *file = settings->last_good_policy;
	int ret;

	/* at boot, a sync on the busy disk would outlast the wait of udev's new processes for their labels */
	if (!*file || book_is_saved_in(book, file))
		return;
	ret = saved_policy_write(file, book->path, book->text, book->length);
	if (ret)
		json_array_append_new(book->warnings,
				      json_sprintf("cannot update the last good policy %s: %s", file, strerror(-ret)));
}

void book_log_warnings(const struct book *book)
{
	json_t *warning;
	size_t i;

	json_array_foreach(book->warnings, i, warning)
		keel_log(KEEL_LOG_WARNING, "policy warning", "text", json_string_value(warning), NULL);
}

int book_compile_tables(struct book *book, struct keel_buffer *error)
{
	const char *exceeded = ACCESS_MODULES_EXCEEDED;
	int ret = access_modules_compile(&book->engine, &book->arena, &book->modules);

	if (!ret) {
		exceeded = ACCESS_BYTECODE_EXCEEDED;
		ret = access_bytecode_compile(&book->engine, &book->arena, &book->digests);
	}
	if (!ret) {
		exceeded = ACCESS_DEVICES_EXCEEDED;
		ret = access_devices_compile(&book->engine, &book->arena, &book->devices);
	}
	access_engine_update(&book->engine);
	if (ret)
		keel_buffer_printf(error, "%s: %s", book->path, ret == -ENOSPC ? exceeded : strerror(-ret));
	return ret;
}

int book_open(struct manager *m, const struct book_source *source, enum manager_occasion occasion, struct book **out,
	      struct keel_buffer *error)
{
	KEEL_CLEANUP(book_free) struct book *book = calloc(1, sizeof(*book));
	json_auto_t *found = NULL;
	const char *path;
	int ret;

	if (!book)
		return -ENOMEM;
	keel_arena_init(&book->arena, POLICY_MEMORY);
	book->warnings = json_array();
	book->signers = source->signers ? json_incref(source->signers) : json_object();
	ret = book_read(book, source);
	if (ret) {
		keel_buffer_printf(error, "%s: %s", source->file, strerror(-ret));
		return ret;
	}
	path = book->path;
	ret = policy_parse(&access_vocabulary, path, book->text, book->length, &book->arena, &book->policy, error);
	if (!ret)
		ret = access_modules_check(book->policy, path, error);
	if (!ret)
		ret = book_resolve_signers(book, error);
	if (!ret)
		ret = access_label_functions(&m->labels, book->policy, path, error);
	if (ret == -EINVAL || ret == -ENOMEM)
		return ret;
	if (!ret)
		ret = access_engine_init(&book->engine, book->policy, &m->labels, &book->arena);
	if (ret)
		keel_buffer_printf(error, "%s: %s", path,
				   ret == -ENOSPC ? "no identifiers are left for its domains and functions"
						  : strerror(-ret));
	else if (occasion != MANAGER_COMMAND)
		ret = revocation_apply(m, book, error);
	if (ret)
		return ret;
	keyrings_resolve(&book->engine.keyrings, path, book->warnings);
	ret = book_compile_tables(book, error);
	if (ret)
		return ret;
	found = lint_policy(&book->engine, path);
	json_array_extend(book->warnings, found);
	*out = keel_take(book);
	return 0;
}
