// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/backup/restore_resource.h"

#include <sys/param.h>

#include "porcupined/mail/property.h"
#include "porcupined/mail/value/collection_name.h"
#include "porcupined/mail/value/dav.h"
#include "tools/lib/keel/cleanup.h"

static int header_collect(void *header, const void *data, size_t n)
{
	const struct keel_buffer *so_far = header;

	return so_far->len < RESOURCE_HEADER_MAX ? keel_buffer_append(header, data, MIN(n, RESOURCE_HEADER_MAX)) : 0;
}

/* Returns false for a damaged message, which the copying reports. */
static bool header_read(const struct restore_resources *resources, const struct store_saved_message *message,
			struct keel_buffer *header)
{
	keel_buffer_clear(header);
	return !store_saved_read(resources->restore->saved, &message->body, header_collect, header);
}

/* A twin that the backup has too is a copy, with a text of its own. */
static int saved_places_forget(struct restore_resources *resources)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer header = {};
	int ret = 0;

	for (size_t i = 0; !ret && i < resources->saved->n_mailboxes; i++) {
		const struct store_saved_mailbox *mailbox = &resources->saved->mailboxes[i];

		for (size_t k = 0; !ret && mailbox_is_collection(mailbox->name) && k < mailbox->n; k++)
			if (header_read(resources, &mailbox->messages[k], &header))
				ret = collection_uids_forget(&resources->uids, mailbox->name, &header);
	}
	resources->has_only_new_places = !ret;
	return ret;
}

int restore_resource_is_moved(struct restore_resources *resources, const struct store_saved_mailbox *mailbox,
			      const struct store_saved_message *message)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer header = {};
	const int ret = resources->has_only_new_places ? 0 : saved_places_forget(resources);

	if (ret || !header_read(resources, message, &header))
		return ret;
	return collection_uids_is_moved(&resources->uids, mailbox->name, &header, 0);
}

int restore_resource_describe(const struct restore_resources *resources, const char *saved_name, const char *name)
{
	const struct store_saved_account *saved = resources->saved;
	char key[STORE_PROPERTY_KEY_MAX];

	if (resources->restore->selection.dry_run)
		return 0;
	snprintf(key, sizeof(key), DAV_DESCRIPTION_KEY "%s", saved_name + COLLECTION_PREFIX_LEN);
	for (size_t i = 0; i < saved->n_properties; i++) {
		const struct store_property *old = &saved->properties[i];
		const struct store_property_edit edit = {
			.property = { .key = key, .value = old->value, .len = old->len }, .condition = STORE_IF_ABSENT
		};
		int ret;

		if (strcmp(old->key, key) != 0)
			continue;
		snprintf(key, sizeof(key), DAV_DESCRIPTION_KEY "%s", name + COLLECTION_PREFIX_LEN);
		ret = property_edit(properties_of(resources->uids.mail, resources->uids.account), &edit, 1);
		return ret == -EEXIST ? 0 : ret;
	}
	return 0;
}
