// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/index/link.h"

#include <errno.h>

/* The only target of a link follows its 16-bit length. */
static bool link_target_parse(const struct record_alias *alias, struct store_account *out)
{
	char ref[ACCOUNT_REF_SIZE] = "";

	if (alias->n != 1 || alias->targets.len != 2 + ACCOUNT_REF_SIZE - 1)
		return false;
	memcpy(ref, alias->targets.at + 2, ACCOUNT_REF_SIZE - 1);
	return account_ref_parse(ref, out);
}

int link_get(struct index *ix, MDB_txn *txn, struct record_text name, struct store_account *out)
{
	struct store_account link = { .flags = STORE_ACCOUNT_LINK | STORE_ACCOUNT_DISABLED };
	struct record_alias alias;
	const uint8_t *payload;
	size_t len;
	const int ret = index_get(ix, txn, INDEX_ALIAS, name.at, name.len, &link.lsn, sizeof(link.lsn), &payload, &len);

	if (ret)
		return ret;
	if (record_get_alias(payload, len, &alias) || !link_target_parse(&alias, &link))
		return -ENOENT;
	snprintf(link.address, sizeof(link.address), "%.*s", name.len - 1, name.at + 1);
	*out = link;
	return 0;
}

int link_account_get(struct index *ix, MDB_txn *txn, const struct store_id *id, struct record_text *address,
		     struct index_account *row)
{
	const uint8_t *known;
	size_t len;
	int ret = index_get(ix, txn, INDEX_ACCOUNT_ID, id, sizeof(*id), NULL, 0, &known, &len);

	if (!ret)
		ret = index_get(ix, txn, INDEX_ACCOUNT, known, len, row, sizeof(*row), NULL, NULL);
	if (ret)
		return ret;
	*address = (struct record_text){ (const char *)known, (uint16_t)len };
	/* In a rebuild, a later account may have taken the address before this one's next record is applied. */
	return memcmp(&row->id, id, sizeof(*id)) != 0 ? -ENOENT : 0;
}

int link_guard_address(struct index *ix, MDB_txn *txn, struct record_text address, const struct store_id *id)
{
	char name[STORE_ADDRESS_MAX + 1] = { ACCOUNT_LINK_PREFIX };
	struct store_account link;
	struct index_account row;
	int ret;

	if (!address.len || address.len >= STORE_ADDRESS_MAX)
		return -EINVAL;
	ret = index_get(ix, txn, INDEX_ACCOUNT, address.at, address.len, &row, sizeof(row), NULL, NULL);
	if (ret && ret != -ENOENT)
		return ret;
	if (!ret && memcmp(&row.id, id, sizeof(*id)) != 0)
		return -EEXIST;
	memcpy(name + 1, address.at, address.len);
	ret = link_get(ix, txn, (struct record_text){ name, (uint16_t)(address.len + 1) }, &link);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return memcmp(&link.id, id, sizeof(*id)) != 0 ? -EEXIST : 0;
}

static int link_guard_removal(struct index *ix, MDB_txn *txn, const struct txn_record *row, const uint8_t *payload)
{
	struct store_account link;
	struct record_text name;
	int ret;

	if (record_get_text(payload, row->record.length, &name) || !name.len || name.len >= STORE_ADDRESS_MAX)
		return -EINVAL;
	if (!account_link_is_name(name.at))
		return alias_guard(ix, txn, name, row->expected);
	ret = link_get(ix, txn, name, &link);
	if (ret)
		return ret;
	return link.lsn == row->expected ? 0 : -ESTALE;
}

int link_guard(struct index *ix, MDB_txn *txn, const struct txn_record *row, const uint8_t *payload)
{
	struct store_account target;
	struct record_alias alias;

	if (row->record.type == RECORD_ALIAS_REMOVED)
		return link_guard_removal(ix, txn, row, payload);
	if (record_get_alias(payload, row->record.length, &alias))
		return -EINVAL;
	if (!alias.alias.len || alias.alias.len >= STORE_ADDRESS_MAX)
		return -EINVAL;
	if (!account_link_is_name(alias.alias.at))
		return alias_guard(ix, txn, alias.alias, row->expected);
	if (!link_target_parse(&alias, &target))
		return -EINVAL;
	return link_guard_address(ix, txn, (struct record_text){ alias.alias.at + 1, (uint16_t)(alias.alias.len - 1) },
				  &target.id);
}
