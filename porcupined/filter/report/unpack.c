// SPDX-License-Identifier: GPL-2.0-or-later
/* Finds the files in a message. Reporters mislabel them, so the content decides on the format. */
#define ZLIB_CONST
#include <sys/param.h>
#include <zip.h>
#include <zlib.h>

#include "porcupined/filter/report/parse.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/structure.h"
#include "porcupined/message/transfer.h"
#include "tools/lib/keel/cleanup.h"

#define UNPACKED_MAX (32u << 20) /* bytes of all files of a message */
#define FILES_MAX 32
#define CHUNK_SIZE 16384
#define SNIFF_SIZE 1024

#define TOO_LARGE "it unpacks to more than 32 MiB"
#define TOO_MANY "it has more than 32 files"

struct unpacking {
	struct report_unpacker *unpacker;
	size_t left; /* of UNPACKED_MAX */
	struct keel_buffer file;
};

static bool data_is_gzip(const struct keel_buffer *data)
{
	return data->len >= 2 && !memcmp(data->data, "\x1f\x8b", 2);
}

static bool data_is_zip(const struct keel_buffer *data)
{
	return data->len >= 4 && !memcmp(data->data, "PK\3\4", 4);
}

static bool unpacking_is_over(const struct unpacking *u)
{
	return !u->left || u->unpacker->files > FILES_MAX;
}

static const char *file_append(struct unpacking *u, const uint8_t *data, size_t n)
{
	u->unpacker->unpacked += n;
	if (n >= u->left) {
		u->left = 0;
		return TOO_LARGE;
	}
	u->left -= n;
	return keel_buffer_append(&u->file, data, n) ? REPORT_NO_MEMORY : NULL;
}

static void file_end(struct unpacking *u, const char *fault)
{
	if (++u->unpacker->files > FILES_MAX)
		fault = TOO_MANY;
	if (!fault && !u->file.len)
		fault = "a file is empty";
	u->unpacker->take(u->unpacker, u->file.data, u->file.len, fault);
	keel_buffer_clear(&u->file);
}

/* Some reporters append a line end to the stream. */
static const char *gzip_read(struct unpacking *u, const struct keel_buffer *packed)
{
	z_stream stream = { .next_in = packed->data, .avail_in = (uInt)packed->len };
	const char *fault = NULL;
	uint8_t chunk[CHUNK_SIZE];
	int ret = Z_OK;

	if (inflateInit2(&stream, 16 + MAX_WBITS) != Z_OK)
		return REPORT_NO_MEMORY;
	while (!fault && ret == Z_OK) {
		stream.next_out = chunk;
		stream.avail_out = sizeof(chunk);
		ret = inflate(&stream, Z_NO_FLUSH);
		fault = file_append(u, chunk, sizeof(chunk) - stream.avail_out);
	}
	inflateEnd(&stream);
	if (!fault && ret != Z_STREAM_END)
		return "the gzip file is damaged or truncated";
	return fault;
}

static const char *zip_entry_read(struct unpacking *u, zip_t *archive, zip_uint64_t index)
{
	zip_file_t *file = zip_fopen_index(archive, index, 0);
	const char *fault = NULL;
	uint8_t chunk[CHUNK_SIZE];
	zip_int64_t n = 0;

	if (!file)
		return "a file in the zip archive is damaged or encrypted";
	while (!fault && (n = zip_fread(file, chunk, sizeof(chunk))) > 0)
		fault = file_append(u, chunk, (size_t)n);
	zip_fclose(file);
	return n < 0 ? "a file in the zip archive is damaged" : fault;
}

static void zip_entry_take(struct unpacking *u, zip_t *archive, zip_uint64_t index)
{
	zip_stat_t entry;

	if (zip_stat_index(archive, index, 0, &entry)) {
		file_end(u, "the zip archive is damaged");
		return;
	}
	if (*entry.name && entry.name[strlen(entry.name) - 1] == '/')
		return;
	/* The other methods let the sender choose how much memory their decoder takes. */
	if (entry.comp_method != ZIP_CM_STORE && entry.comp_method != ZIP_CM_DEFLATE)
		file_end(u, "the zip archive uses another method than deflate");
	else
		file_end(u, zip_entry_read(u, archive, index));
}

/* libzip may need quadratic time for colliding names, and reads the directory again for each end record. */
static bool zip_is_crowded(const struct keel_buffer *packed)
{
	const uint8_t *at = packed->data, *end = at + packed->len;
	unsigned records = 0;

	for (; (at = memmem(at, (size_t)(end - at), "PK", 2)) && end - at >= 4; at += 2)
		records += !memcmp(at, "PK\1\2", 4) || !memcmp(at, "PK\5\6", 4);
	return records > 2 * FILES_MAX;
}

static void zip_take(struct unpacking *u, const struct keel_buffer *packed)
{
	zip_source_t *source = zip_source_buffer_create(packed->data, packed->len, 0, NULL);
	zip_t *archive = source ? zip_open_from_source(source, ZIP_RDONLY, NULL) : NULL;
	zip_int64_t entries;

	if (!archive) {
		zip_source_free(source);
		file_end(u, "the zip archive is damaged or truncated");
		return;
	}
	entries = zip_get_num_entries(archive, 0);
	for (zip_int64_t i = 0; i < entries && !unpacking_is_over(u); i++)
		zip_entry_take(u, archive, (zip_uint64_t)i);
	zip_discard(archive);
}

/* Reads the field as a value with parameters, which is empty if the header lacks the field. */
static void field_read(struct message_text header, const char *name, struct message_value *value)
{
	struct message_field field;
	struct keel_cursor cursor;

	value->type = value->subtype = (struct message_text){ 0 };
	keel_cursor_init(&cursor, header.at, header.len);
	while (message_field_next(&cursor, &field)) {
		if (!message_text_is(field.name, name))
			continue;
		message_value_read(value, field.value);
		return;
	}
}

static bool part_claims_report(struct message_text header)
{
	static const char *const subtypes[] = { "xml",    "json", "tlsrpt+json",      "tlsrpt+gzip", "gzip",
						"x-gzip", "zip",  "x-zip-compressed", NULL };
	struct message_value type;

	field_read(header, "Content-Type", &type);
	for (const char *const *subtype = subtypes; *subtype; subtype++)
		if (message_text_is(type.subtype, *subtype))
			return true;
	return false;
}

static bool data_resembles_report(const struct keel_buffer *data)
{
	const size_t start = report_content_start(data->data, data->len);
	const size_t n = data->len - start;

	if (!n)
		return false;
	if (data->data[start] == '{')
		return memmem(data->data + start, n, "\"policies\"", strlen("\"policies\"")) != NULL;
	return data->data[start] == '<' &&
	       memmem(data->data + start, MIN(n, SNIFF_SIZE), "<feedback", strlen("<feedback"));
}

static void part_take(struct unpacking *u, struct message_text header, const uint8_t *body, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	struct message_transfer transfer;
	struct message_value encoding;
	char name[32];

	field_read(header, "Content-Transfer-Encoding", &encoding);
	report_text_copy(name, sizeof(name), (const char *)encoding.type.at, encoding.type.len);
	message_transfer_init(&transfer, name);
	message_transfer_feed(&transfer, body, n, &data);
	if (message_transfer_end(&transfer, &data) || data.failed)
		file_end(u, REPORT_NO_MEMORY);
	else if (data_is_gzip(&data))
		file_end(u, gzip_read(u, &data));
	else if (data_is_zip(&data) && zip_is_crowded(&data))
		file_end(u, TOO_MANY);
	else if (data_is_zip(&data))
		zip_take(u, &data);
	else if (part_claims_report(header) || data_resembles_report(&data))
		file_end(u, file_append(u, data.data, data.len));
}

void report_unpack(struct report_unpacker *unpacker, const uint8_t *message, size_t n)
{
	KEEL_CLEANUP(message_structure_free) struct message_structure structure;
	struct unpacking u = { unpacker, UNPACKED_MAX };

	unpacker->files = 0;
	unpacker->unpacked += n;
	message_structure_init(&structure);
	if (message_structure_feed(&structure, message, n) || message_structure_end(&structure)) {
		file_end(&u, REPORT_NO_MEMORY);
		return;
	}
	for (uint32_t i = 0; i < message_structure_count(&structure) && !unpacking_is_over(&u); i++) {
		const struct message_part *part = message_structure_part(&structure, i);

		if (part->kind == MESSAGE_PART_LEAF && part->body < part->end)
			part_take(&u, message_structure_header(&structure, i), message + part->body,
				  part->end - part->body);
	}
	keel_buffer_free(&u.file);
}
