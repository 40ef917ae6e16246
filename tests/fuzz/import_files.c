// SPDX-License-Identifier: GPL-2.0-or-later
/* Each input as a UID list, a UIDL format, a compressed message, a passwd-file with its hashes, and a CSV file. */
#include <errno.h>
#include <stdlib.h>
#include <unistr.h>

#include "porcupined/admin/user/passwd_file.h"
#include "porcupined/node/command/pasted.h"
#include "porcupined/admin/user/sheet.h"
#include "porcupined/account/password.h"
#include "porcupined/admin/transfer/decompress.h"
#include "porcupined/admin/transfer/uidlist.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/size.h"
#include "tools/lib/keel/text.h"
#include "tools/lib/keel/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds)
{
	if (!holds)
		abort();
}

static void uidlist_check(const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(uidlist_free) struct uidlist list = { 0 };
	const struct uidlist_row *rows;

	keel_buffer_append(&list.text, data, size);
	if (uidlist_parse(&list))
		require(!list.rows.len && !list.uidvalidity);
	rows = (const void *)list.rows.data;
	for (size_t i = 0; i < list.rows.len / sizeof(*rows); i++) {
		const struct uidlist_row *found = uidlist_find(&list, rows[i].file);

		require(found && found->uid >= rows[i].uid && found->uid < list.uidnext);
	}
	require(list.uidnext <= STORE_IMPORTED_MAX);
}

static int bytes_count(void *arg, const char *data, size_t n)
{
	size_t *total = arg;

	*total += n;
	return *total > 1u << 20 ? -EFBIG : 0;
}

static void decompress_check(const uint8_t *data, size_t size)
{
	FILE *from = fmemopen((void *)data, size, "r");
	size_t total = 0;
	int ret;

	require(from);
	ret = decompress_file(from, bytes_count, &total);
	require(decompress_is_needed(data, size) || ret == -EFBIG || (!ret && total == size));
	fclose(from);
}

static void line_check(char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer dropped = { 0 };
	char uidl[STORE_UIDL_MAX], stored[PASSWORD_HASH_MAX], again[PASSWORD_HASH_MAX];
	struct passwd_line line;

	require(uidl_format(text, 1, 2, "file", uidl) || store_uidl_is_valid(uidl));
	/* These would be hashed, at a cost of the input's choice. */
	if (strstr(text, "y$") || strstr(text, "$7$") || strcasestr(text, "{PLAIN}") || strcasestr(text, "{CLEAR"))
		return;
	if (!passwd_line_parse(text, &line, &dropped) && line.password && !password_import(line.password, 1, stored))
		require(!password_import(stored, 1, again) && !strcmp(stored, again));
}

static void row_check(const struct sheet *sheet)
{
	for (size_t i = 0; i < sheet->n; i++) {
		const char *address = pasted_address(sheet->cells[i]);
		uint64_t bytes;

		require(!u8_check((const uint8_t *)address, strlen(address)));
		require(keel_size_parse(address, 'M', &bytes) || bytes <= INT64_MAX);
	}
}

static void sheet_check(const uint8_t *data, size_t size)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 }, error = { 0 };

	keel_buffer_append(&text, data, size);
	if (keel_text_normalize(&text, size % 2 ? "windows-1250" : NULL, &error) || keel_utf8_check(&text, "", &error))
		return;
	for (const char *separator = SHEET_SEPARATORS; *separator; separator++) {
		KEEL_CLEANUP(sheet_exit) struct sheet sheet = { keel_buffer_text(&text), *separator };
		int ret;

		while ((ret = sheet_next(&sheet)) > 0)
			row_check(&sheet);
		require(ret || !*sheet.at);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *)data, size);

	uidlist_check(data, size);
	sheet_check(data, size);
	if (size)
		decompress_check(data, size);
	for (char *rest = text; rest;)
		line_check(strsep(&rest, "\n"));
	free(text);
	return 0;
}
