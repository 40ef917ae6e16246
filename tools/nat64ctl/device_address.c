// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/device_address.h"

#include <errno.h>

#include "tools/lib/keel/cleanup.h"

const char *device_address_show(const struct link_address *address, char text[PREFIX_TEXT])
{
	if (address->family == AF_INET)
		return prefix4_show(&address->local, address->length, text);
	return prefix6_show(&address->local, address->length, text);
}

static int device_address_parse(const char *word, struct link_address *address, struct keel_buffer *error)
{
	struct prefix4 v4;
	struct prefix6 v6;
	bool unicast;

	if (strchr(word, ':')) {
		if (prefix6_parse(word, &v6, error))
			return -EINVAL;
		*address = (struct link_address){ .family = AF_INET6, .length = v6.length, .local = v6.address };
		unicast = v6.address.s6_addr32[0] && !IN6_IS_ADDR_MULTICAST(&v6.address);
	} else {
		if (prefix4_parse(word, &v4, error))
			return -EINVAL;
		*address = (struct link_address){ .family = AF_INET, .length = v4.length };
		address->local.s6_addr32[0] = v4.address.s_addr;
		unicast = v4.address.s_addr && !IN_MULTICAST(ntohl(v4.address.s_addr));
	}
	address->protocol = FIB_PROTOCOL;
	if (unicast)
		return 0;
	keel_buffer_printf(error, "%s is not a unicast address", word);
	return -EINVAL;
}

static bool device_address_equal(const struct link_address *a, const struct link_address *b)
{
	return a->family == b->family && IN6_ARE_ADDR_EQUAL(&a->local, &b->local);
}

int device_address_read(struct device_file *file, char **words, int count, struct keel_buffer *error)
{
	const struct device_statement *device;
	struct link_address address;

	if (count != 3) {
		keel_buffer_puts(error, "expected: address DEVICE ADDRESS[/LENGTH]");
		return -EINVAL;
	}
	device = device_file_find(file, words[1]);
	if (!device) {
		keel_buffer_printf(error, "no earlier line declares the device '%.40s'", words[1]);
		return -EINVAL;
	}
	if (device_address_parse(words[2], &address, error))
		return -EINVAL;
	for (size_t i = 0; i < file->addresses; i++) {
		if (device_address_equal(&file->address[i].address, &address)) {
			keel_buffer_printf(error, "line %u assigns %s already", file->address[i].line, words[2]);
			return -EINVAL;
		}
	}
	if (file->addresses == DEVICE_FILE_ADDRESSES_MAX) {
		keel_buffer_printf(error, "more than %d addresses", DEVICE_FILE_ADDRESSES_MAX);
		return -E2BIG;
	}
	file->address[file->addresses++] =
		(struct address_statement){ .address = address, .device = device - file->device, .line = file->line };
	return 0;
}

static bool device_address_is_stale(const struct device_file *file, const struct link_address *address)
{
	if (address->protocol != FIB_PROTOCOL)
		return false;
	for (size_t i = 0; i < file->addresses; i++) {
		const struct link_address *stated = &file->address[i].address;

		if (device_address_equal(stated, address) && stated->device == address->device &&
		    stated->length == address->length)
			return false;
	}
	for (size_t i = 0; i < file->devices; i++)
		if (file->device[i].device.index == address->device)
			return true;
	return false;
}

int device_address_apply(struct device_file *file, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	int ret = link_address_list(file->socket, &list, error);
	const struct link_address *existing = (const void *)list.data;

	for (size_t i = 0; i < file->addresses; i++)
		file->address[i].address.device = file->device[file->address[i].device].device.index;
	for (size_t i = 0; i < list.len / sizeof(*existing) && !ret; i++) {
		if (!device_address_is_stale(file, &existing[i]))
			continue;
		ret = link_address_remove(file->socket, &existing[i], error);
		/* A secondary IPv4 address may have gone with its primary. */
		if (ret == -EADDRNOTAVAIL) {
			keel_buffer_clear(error);
			ret = 0;
		}
	}
	for (size_t i = 0; i < file->addresses && !ret; i++) {
		file->line = file->address[i].line;
		ret = link_address_add(file->socket, &file->address[i].address, error);
		if (ret == -EEXIST) {
			keel_buffer_clear(error);
			ret = 0;
		}
	}
	return ret;
}

int device_address_print(const struct devices *devices, FILE *out, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	struct nl_sock *socket = keel_rtnetlink_open();
	const int ret = socket ? link_address_list(socket, &list, error) : -ENOMEM;
	const struct link_address *existing = (const void *)list.data;
	char text[PREFIX_TEXT];

	nl_socket_free(socket);
	for (size_t i = 0; i < list.len / sizeof(*existing); i++)
		for (size_t j = 0; j < devices->count; j++)
			if (existing[i].protocol == FIB_PROTOCOL && existing[i].device == devices->device[j].index)
				fprintf(out, "address %s %s\n", devices->device[j].name,
					device_address_show(&existing[i], text));
	return ret;
}
