// SPDX-License-Identifier: GPL-2.0-or-later
/* The properties of a list. */
#include "porcupined/mail/list/state.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/mail/property.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

static int value_take(const struct store_property *property, void *arg)
{
	struct list_value *value = arg;

	if (property->len >= sizeof(value->data))
		return -EBADMSG;
	value->lsn = property->lsn;
	value->len = property->len;
	if (property->len)
		memcpy(value->data, property->value, property->len);
	return 0;
}

int list_value_read(struct mail *mail, const struct store_account *account, const char *key, struct list_value *out)
{
	*out = (struct list_value){ 0 };
	return property_visit(properties_of(mail, account), key, value_take, out);
}

int list_state_load(struct list_state *state, struct mail *mail, const char *address)
{
	struct mail_account request = { .address = address, .account = &state->account };
	struct list_value value;
	int ret;

	state->mail = mail;
	if (mail_account(mail, &request) != MAIL_DONE)
		return request.call.error;
	if (!(state->account.flags & STORE_ACCOUNT_LIST) || list_init(&state->list, address))
		return -ENOENT;
	ret = list_value_read(mail, &state->account, LIST_SETTINGS_KEY, &value);
	state->lsn = value.lsn;
	return ret ? ret : !value.lsn ? -ENOENT : list_settings_decode(&state->list, value.data, value.len);
}

/* ---- people ---- */

static const char *row_key(enum list_role role, const char *id, char key[LIST_KEY_SIZE])
{
	snprintf(key, LIST_KEY_SIZE, "list/%s/%s", list_role_names[role], id);
	return key;
}

int list_row_init(struct list_row *row, const struct list *list, const char *address)
{
	char canonical[ADDRESS_MAX];

	if (!list_address_is_plain(address) || address_parse(address, true, canonical))
		return -EINVAL;
	*row = (struct list_row){ 0 };
	list_id_derive(list->secret, canonical, strlen(canonical), row->id);
	/* Another server may tell local-parts apart by their case. */
	snprintf(row->person.address, sizeof(row->person.address), "%.*s%s", (int)strcspn(address, "@"), address,
		 strrchr(canonical, '@'));
	return list_address_is_plain(row->person.address) ? 0 : -EINVAL;
}

int list_row_read(const struct list_state *state, enum list_role role, struct list_row *row)
{
	char key[LIST_KEY_SIZE];
	struct list_value value;
	const int ret = list_value_read(state->mail, &state->account, row_key(role, row->id, key), &value);

	row->lsn = value.lsn;
	return ret || !value.lsn ? ret : list_person_decode(&row->person, value.data, value.len);
}

static int row_take(const struct store_property *property, void *rows)
{
	struct list_row row = { .lsn = property->lsn };
	const int ret = list_person_decode(&row.person, property->value, property->len);

	snprintf(row.id, sizeof(row.id), "%s", strrchr(property->key, '/') + 1);
	return ret ? ret : keel_buffer_append(rows, &row, sizeof(row));
}

int list_rows_read(const struct list_state *state, enum list_role role, struct keel_buffer *rows)
{
	char key[LIST_KEY_SIZE];

	return property_list(properties_of(state->mail, &state->account), row_key(role, "", key), row_take, rows);
}

static int row_count(const struct store_property *property, void *n)
{
	++*(size_t *)n;
	return 0;
}

int list_rows_count(const struct list_state *state, enum list_role role, size_t *n)
{
	char key[LIST_KEY_SIZE];

	*n = 0;
	return property_list_keys(properties_of(state->mail, &state->account), row_key(role, "", key), row_count, n);
}

/* ---- changes ---- */

void list_change_free(struct list_change *change)
{
	keel_buffer_free(&change->edits);
	keel_buffer_free(&change->texts);
}

static void change_add(struct list_change *change, const struct store_property *property, bool remove)
{
	const struct store_property_edit edit = { *property, property->lsn ? STORE_IF_SAME : STORE_IF_ABSENT, remove };

	keel_buffer_append(&change->edits, &edit, sizeof(edit));
	keel_buffer_append(&change->texts, property->key, strlen(property->key) + 1);
	keel_buffer_append(&change->texts, property->value, property->len);
}

void list_change_put(struct list_change *change, const struct store_property *property)
{
	change_add(change, property, false);
}

void list_change_put_row(struct list_change *change, enum list_role role, const struct list_row *row, uint64_t expires)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	char key[LIST_KEY_SIZE];

	if (list_person_encode(&row->person, &value))
		change->texts.failed = value.failed;
	list_change_put(change, &(struct store_property){ row_key(role, row->id, key), value.data, value.len, expires,
							  row->lsn });
}

void list_change_remove_row(struct list_change *change, enum list_role role, const struct list_row *row)
{
	char key[LIST_KEY_SIZE];

	change_add(change, &(struct store_property){ .key = row_key(role, row->id, key), .lsn = row->lsn }, true);
}

int list_change_attach(struct list_change *change, struct mail_submit *submit)
{
	struct store_property_edit *edits = (void *)change->edits.data;
	const char *text = (const char *)change->texts.data;

	if (change->edits.failed || change->texts.failed)
		return -ENOMEM;
	submit->properties = edits;
	submit->n_properties = change->edits.len / sizeof(*edits);
	for (size_t i = 0; i < submit->n_properties; i++) {
		edits[i].property.key = text;
		text += strlen(text) + 1;
		edits[i].property.value = text;
		text += edits[i].property.len;
	}
	return 0;
}

int list_change_commit(struct list_change *change, struct mail *mail, const struct store_account *account)
{
	struct mail_submit update = { .command = MAIL_UPDATE, .account = account };
	const int ret = list_change_attach(change, &update);

	if (!ret && update.n_properties)
		mail_submit(mail, &update);
	return ret ? ret : update.call.error;
}

bool list_is_conflict(int error)
{
	return error == -EEXIST || error == -ESTALE;
}
