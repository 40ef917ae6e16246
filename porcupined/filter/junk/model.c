// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/model.h"

#include <errno.h>
#include <math.h>

#include "tools/lib/keel/cursor.h"

#define FORMAT 1u /* also stands for the words that words.c finds, and for their slots */
#define FNV_OFFSET UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

void junk_model_exit(struct junk_model *model)
{
	keel_buffer_free(&model->domains);
	keel_buffer_free(&model->weights);
}

int junk_model_encode(const struct junk_model *model, struct keel_buffer *out)
{
	keel_buffer_le32(out, FORMAT);
	keel_buffer_le64(out, model->built);
	keel_buffer_le32(out, model->junk);
	keel_buffer_le32(out, model->wanted);
	keel_buffer_le32(out, model->ignored_accounts);
	keel_buffer_le32(out, model->scale);
	keel_buffer_le32(out, (uint32_t)junk_set_count(&model->domains));
	for (size_t i = 0; i < junk_set_count(&model->domains); i++)
		keel_buffer_le64(out, junk_set_get(&model->domains, i));
	keel_buffer_append(out, model->weights.data, model->weights.len);
	return out->failed;
}

int junk_model_decode(struct junk_model *model, const void *data, size_t len)
{
	struct keel_cursor in;
	uint32_t domains;

	keel_cursor_init(&in, data, len);
	if (keel_cursor_le32(&in) != FORMAT)
		return -EBADMSG;
	model->built = keel_cursor_le64(&in);
	model->junk = keel_cursor_le32(&in);
	model->wanted = keel_cursor_le32(&in);
	model->ignored_accounts = keel_cursor_le32(&in);
	model->scale = keel_cursor_le32(&in);
	domains = keel_cursor_le32(&in);
	if (!keel_cursor_ok(&in) || domains > JUNK_DOMAINS_MAX)
		return -EBADMSG;
	if (!domains && !keel_cursor_left(&in))
		return 0;
	if (keel_cursor_left(&in) != domains * sizeof(uint64_t) + JUNK_SLOTS)
		return -EBADMSG;
	while (domains--)
		if (junk_set_add(&model->domains, keel_cursor_le64(&in)))
			return -ENOMEM;
	return keel_buffer_append(&model->weights, in.at, JUNK_SLOTS);
}

double junk_model_score(const struct junk_model *model, int64_t sum, size_t count)
{
	return count ? (double)sum * model->scale * JUNK_SCALE_UNIT / sqrt((double)count) : 0;
}

uint64_t junk_hash(uint64_t seed, const void *text, size_t len)
{
	const uint8_t *bytes = text;
	uint64_t hash = (FNV_OFFSET ^ seed) * FNV_PRIME;

	for (size_t i = 0; i < len; i++)
		hash = (hash ^ bytes[i]) * FNV_PRIME;
	return hash;
}

uint64_t junk_domain_hash(const char *domain)
{
	return junk_hash(0, domain, strlen(domain));
}

/* ---- sets ---- */

/* Sets *offset to the place that the hash has, or would have. */
static bool set_find(const struct keel_buffer *set, uint64_t hash, size_t *offset)
{
	size_t low = 0, high = junk_set_count(set);

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (junk_set_get(set, middle) < hash)
			low = middle + 1;
		else
			high = middle;
	}
	*offset = low * sizeof(hash);
	return low < junk_set_count(set) && junk_set_get(set, low) == hash;
}

int junk_set_add(struct keel_buffer *set, uint64_t hash)
{
	size_t offset;

	if (set_find(set, hash, &offset))
		return 0;
	if (keel_buffer_reserve(set, sizeof(hash)))
		return -ENOMEM;
	memmove(set->data + offset + sizeof(hash), set->data + offset, set->len - offset);
	memcpy(set->data + offset, &hash, sizeof(hash));
	set->len += sizeof(hash);
	return 0;
}

void junk_set_remove(struct keel_buffer *set, uint64_t hash)
{
	size_t offset;

	if (!set_find(set, hash, &offset))
		return;
	set->len -= sizeof(hash);
	memmove(set->data + offset, set->data + offset + sizeof(hash), set->len - offset);
}

bool junk_set_has(const struct keel_buffer *set, uint64_t hash)
{
	size_t offset;

	return set_find(set, hash, &offset);
}
