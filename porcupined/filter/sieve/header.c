// SPDX-License-Identifier: GPL-2.0-or-later
/* The message's header. The first look-up indexes it; a field is decoded or parsed when a test first needs that. */
#include "porcupined/message/address.h"
#include "porcupined/message/word.h"
#include "porcupined/filter/sieve/run.h"

#define FIELDS_USUAL 40

struct sieve_field_cache {
	struct message_text text, addresses;
};

static unsigned name_hash(struct message_text name)
{
	return (unsigned)(name.len + (name.at[0] | 0x20) * 7u + (name.at[name.len - 1] | 0x20) * 13u) %
	       SIEVE_FIELD_BUCKETS;
}

static void header_index(struct sieve_run *run)
{
	uint32_t last[SIEVE_FIELD_BUCKETS] = { 0 }, n = 0;
	struct message_field field;
	struct keel_cursor cursor;

	if (!sieve_charge_scan(&run->task, run->header.len))
		return;
	run->indexed = true;
	memset(run->buckets, 0, sizeof(run->buckets));
	keel_buffer_clear(&run->fields);
	if (!run->header.len)
		return;
	keel_buffer_reserve(&run->fields, FIELDS_USUAL * sizeof(struct sieve_field));
	keel_cursor_init(&cursor, run->header.at, run->header.len);
	while (message_field_next(&cursor, &field)) {
		const struct sieve_field entry = { field.name, field.value };
		unsigned bucket;

		if (!field.name.len)
			continue;
		if (!sieve_status(&run->task, keel_buffer_append(&run->fields, &entry, sizeof(entry))))
			return;
		bucket = name_hash(field.name);
		if (last[bucket])
			((struct sieve_field *)run->fields.data)[last[bucket] - 1].next = ++n;
		else
			run->buckets[bucket] = ++n;
		last[bucket] = n;
	}
}

struct sieve_field *sieve_field_next(struct sieve_run *run, struct message_text name,
				     const struct sieve_field *previous)
{
	if (!run->indexed)
		header_index(run);
	if (!name.len || !run->indexed)
		return NULL;
	for (uint32_t i = previous ? previous->next : run->buckets[name_hash(name)]; i;) {
		struct sieve_field *field = (struct sieve_field *)run->fields.data + i - 1;

		if (!sieve_charge_scan(&run->task, name.len))
			break;
		if (sieve_text_equal(field->name, name))
			return field;
		i = field->next;
	}
	return NULL;
}

static struct sieve_field_cache *cache_get(struct sieve_run *run, struct sieve_field *field)
{
	if (!field->cache)
		field->cache = sieve_alloc(&run->task, sizeof(*field->cache));
	return field->cache;
}

static bool value_is_plain(struct message_text value)
{
	for (size_t i = 0; i < value.len; i++)
		if (value.at[i] < ' ' || value.at[i] >= 0x7f || (value.at[i] == '?' && i && value.at[i - 1] == '='))
			return false;
	return true;
}

static struct message_text value_decode(struct sieve_run *run, struct message_text value)
{
	struct keel_buffer *unfolded = &run->folded;

	/* Many mailers fold at a space and continue with a tab; the reader sees a space. */
	keel_buffer_clear(unfolded);
	if (!sieve_status(&run->task, keel_buffer_append(unfolded, value.at, value.len)))
		return SIEVE_EMPTY;
	for (size_t i = 1; i < value.len; i++)
		if (value.at[i] == '\t' && value.at[i - 1] == '\n')
			unfolded->data[i] = ' ';
	keel_buffer_clear(&run->scratch);
	sieve_status(&run->task, message_word_decode(&run->scratch, unfolded->data, unfolded->len));
	return sieve_text_trim(sieve_text_take(&run->task, &run->scratch));
}

struct message_text sieve_field_text(struct sieve_run *run, struct sieve_field *field)
{
	struct sieve_field_cache *cache = cache_get(run, field);

	if (cache && !cache->text.at && sieve_charge(&run->task, field->raw.len)) {
		const struct message_text value = sieve_text_trim(field->raw);

		cache->text = value_is_plain(value) ? value : value_decode(run, value);
	}
	return cache && cache->text.at ? cache->text : SIEVE_EMPTY;
}

struct message_text sieve_header_text(struct sieve_run *run, const char *name)
{
	struct sieve_field *field = sieve_field_next(run, sieve_text(name), NULL);

	return field ? sieve_field_text(run, field) : (struct message_text){ 0 };
}

static int address_pack(const struct message_address *address, void *out)
{
	const struct message_text local = address->local, domain = address->domain;
	const uint32_t lengths[2] = { (uint32_t)(local.len + (domain.len ? 1 + domain.len : 0)), (uint32_t)local.len };

	if (!domain.at) /* the start or end of a group */
		return 0;
	keel_buffer_append(out, lengths, sizeof(lengths));
	keel_buffer_append(out, local.at, local.len);
	if (domain.len)
		keel_buffer_putc(out, '@');
	return keel_buffer_append(out, domain.at, domain.len);
}

struct message_text sieve_field_addresses(struct sieve_run *run, struct sieve_field *field)
{
	struct sieve_field_cache *cache = cache_get(run, field);

	if (cache && !cache->addresses.at && sieve_charge(&run->task, 20 + 2 * field->raw.len)) {
		keel_buffer_clear(&run->scratch);
		sieve_status(&run->task, message_addresses_each(field->raw, address_pack, &run->scratch));
		cache->addresses = sieve_text_take(&run->task, &run->scratch);
	}
	return cache && cache->addresses.at ? cache->addresses : SIEVE_EMPTY;
}

bool sieve_address_next(struct message_text *packed, struct sieve_address *address)
{
	uint32_t lengths[2];

	if (!packed->len)
		return false;
	memcpy(lengths, packed->at, sizeof(lengths));
	*address = (struct sieve_address){ { packed->at + sizeof(lengths), lengths[0] }, lengths[1] };
	*packed = sieve_text_slice(*packed, sizeof(lengths) + lengths[0], packed->len);
	return true;
}

struct sieve_address sieve_path_split(const char *path)
{
	const struct message_text text = sieve_text(path ? path : "");
	const uint8_t *at = memrchr(text.at, '@', text.len);

	return (struct sieve_address){ text, at ? (size_t)(at - text.at) : text.len };
}

static bool users_equal(struct sieve_address a, struct sieve_address b)
{
	struct message_text local_a = sieve_text_slice(a.all, 0, a.local),
			    local_b = sieve_text_slice(b.all, 0, b.local);

	return a.all.len &&
	       sieve_text_equal(sieve_text_slice(a.all, a.local, a.all.len),
				sieve_text_slice(b.all, b.local, b.all.len)) &&
	       sieve_text_equal(sieve_text_split(&local_a, '+'), sieve_text_split(&local_b, '+'));
}

bool sieve_address_is_own(struct sieve_run *run, struct sieve_address address)
{
	sieve_charge(&run->task, 10 + address.all.len);
	if (!run->input->shared_recipient && users_equal(address, sieve_path_split(run->input->recipient)))
		return true;
	return users_equal(address, sieve_path_split(run->input->account));
}
