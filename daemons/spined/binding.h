/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a handle of an extension is bound to, from the words of whoever installs it. PURE. */
#ifndef SPINED_BINDING_H
#define SPINED_BINDING_H

#include <net/if.h>
#include <stdint.h>

#include "daemons/spined/manifest.h"

struct binding {
	const struct manifest_import *import;
	char device[IF_NAMESIZE]; /* "": the extension's own */
	uint32_t endpoint;
	uint64_t key;
	unsigned hardware_length, address_length; /* 0: not given */
	uint8_t hardware[6];
	uint8_t address[16]; /* 4 or 16 octets of it */
	uint16_t port;
	char name[OSNC_SPINE_NAME_MAX]; /* of another extension, or of a region */
	uint32_t number;                /* of its handler */
};

/*
 * By what the import is:
 *	a peer		DEVICE
 *	an endpoint	[DEVICE:]ENDPOINT[/KEY]
 *	a remote one	HARDWARE/ENDPOINT[/KEY] or IPV4[:PORT]/... or [IPV6][:PORT]/...
 *	a callee	[DEVICE:]EXTENSION[/NUMBER]
 *	a region	NAME, or nothing: the name of the import
 *	its own		[ENDPOINT][/KEY], or nothing (text may be NULL)
 * 0, or -EINVAL with error.
 */
int binding_read(const struct manifest_import *import, const char *text, struct binding *out,
		 struct keel_buffer *error);

#endif
