// SPDX-License-Identifier: GPL-2.0-or-later
/* The first byte selects a mechanism, and the rest is its response before base64. */
#include <assert.h>

#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/credential.h"
#include "tools/lib/keel/sasl.h"
#include "tools/lib/keel/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct keel_buffer encoded = { 0 }, memory = { 0 };
	struct keel_sasl sasl = { 0 };

	if (!size)
		return 0;
	keel_sasl_command_has_token("AUTH", data, size);
	sasl.mechanism = (enum keel_sasl_mechanism)(data[0] % KEEL_SASL_UNKNOWN);
	keel_base64_write(data + 1, size - 1, &encoded);
	if (keel_sasl_read(&sasl, encoded.data, encoded.len, &memory)) {
		assert(!sasl.secret);
	} else {
		assert(strlen(sasl.identity) + strlen(sasl.user) + strlen(sasl.secret) < size);
		assert(keel_is_utf8((const uint8_t *)sasl.identity, strlen(sasl.identity)));
		assert(keel_sasl_has_token(&sasl) == !*sasl.user);
	}
	keel_buffer_free(&encoded);
	keel_buffer_wipe(&memory);
	return 0;
}
