// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/loan.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/spined/maps.h"

#define PREFIX "map:"

const char *loan_name(const char *bound)
{
	return strncmp(bound, PREFIX, strlen(PREFIX)) ? NULL : bound + strlen(PREFIX);
}

static bool has_text(const json_t *object, const char *field, const char *text, size_t n)
{
	const json_t *value = json_object_get(object, field);

	return json_is_string(value) && json_string_length(value) == n && !memcmp(json_string_value(value), text, n);
}

static bool has_owner(const json_t *object, uint32_t owner)
{
	return json_integer_value(json_object_get(object, "owner")) == owner;
}

static bool lends(const json_t *extension, const char *name, uint32_t to)
{
	json_t *share;
	size_t i;

	json_array_foreach(json_object_get(extension, "shares"), i, share)
		if (has_text(share, "map", name, strlen(name)) && has_owner(share, to))
			return true;
	return has_owner(extension, to);
}

/* text: [DEVICE:]EXTENSION. NULL: there is none. */
static const json_t *find_lender(const json_t *all, const char *text, const char *own_device)
{
	const char *colon = strchr(text, ':'), *name = colon ? colon + 1 : text, *device = colon ? text : own_device;
	const size_t n = colon ? (size_t)(colon - text) : strlen(device);
	json_t *extension;
	size_t i;

	json_array_foreach(all, i, extension)
		if (has_text(extension, "device", device, n) && has_text(extension, "name", name, strlen(name)))
			return extension;
	return NULL;
}

static int open_loan(struct keel_netlink *kernel, const struct borrower *borrower, const char *name, const char *from,
		     struct object_map *out, struct keel_buffer *error)
{
	const json_t *lender;
	json_t *all;
	int ret = kernel_extensions(kernel, 0, &all, error);

	if (ret)
		return ret;
	lender = find_lender(all, from, borrower->device);
	ret = lender && lends(lender, name, borrower->owner) ? maps_take(lender, name, out) : -ENOENT;
	json_decref(all);
	if (ret == -ENOENT) /* the same words for each cause: what others have is not to be found out */
		keel_buffer_printf(error, "extension %s not found, or it does not share map %s with owner %u", from,
				   name, borrower->owner);
	else if (ret)
		keel_buffer_printf(error, "cannot open the maps of extension %s: %s", from, maps_explain_missing(ret));
	return ret;
}

int loans_open(struct keel_netlink *kernel, const struct borrower *borrower, json_t *bindings,
	       struct object_map map[OBJECT_MAPS_MAX], size_t *n, struct keel_buffer *error)
{
	const char *bound;
	json_t *from;

	json_object_foreach(bindings, bound, from) {
		const char *name = loan_name(bound);
		struct object_map loan;
		size_t at = 0;
		int ret;

		if (!name)
			continue;
		while (at < *n && strcmp(map[at].name, name))
			at++;
		if (at == OBJECT_MAPS_MAX || strlen(name) > MANIFEST_MAP_NAME || !json_is_string(from)) {
			keel_buffer_printf(
				error,
				"%s: expected map:NAME=[DEVICE:]EXTENSION, at most %d times, with a NAME of up "
				"to %d characters",
				bound, OBJECT_MAPS_MAX, MANIFEST_MAP_NAME);
			return -EINVAL;
		}
		ret = open_loan(kernel, borrower, name, json_string_value(from), &loan, error);
		if (ret)
			return ret;
		if (at < *n)
			close(map[at].fd);
		else
			++*n;
		loan.borrowed = true;
		map[at] = loan;
	}
	return 0;
}
