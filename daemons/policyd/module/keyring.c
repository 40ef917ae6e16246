// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/module/keyring.h"

#include <errno.h>
#include <linux/keyctl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#define FIRST_KERNEL "7.3"
#define KEYS_MAX 1024
#define DESCRIPTION_SIZE (4096 + 128) /* the kernel's limit for the name, and the other fields */

bool keyrings_are_supported(void)
{
	struct utsname system;

	return !uname(&system) && strverscmp(system.release, FIRST_KERNEL) >= 0;
}

/* The kernel describes a key as "TYPE;UID;GID;PERMISSIONS;NAME". */
static bool key_description_starts(long key, const char *start)
{
	char description[DESCRIPTION_SIZE] = "";

	if (syscall(SYS_keyctl, KEYCTL_DESCRIBE, key, description, sizeof(description)) < 0)
		return false;
	return !strncmp(description, start, strlen(start));
}

/*
 * No call reports a restriction. Linking a keyring to itself always fails, but the kernel consults the restriction before
 * it finds the cycle. Returns NULL, or the cause of the distrust.
 */
static const char *keyring_check_restriction(long keyring)
{
	if (!syscall(SYS_keyctl, KEYCTL_LINK, keyring, keyring) || errno == EDEADLK)
		return "it still accepts any key; run keyctl restrict_keyring";
	if (errno == EPERM || errno == EOPNOTSUPP)
		return NULL;
	return "cannot test its restriction; leave its possessor the permission to write";
}

static const char *keyring_check_keys(long keyring)
{
	int32_t keys[KEYS_MAX];
	const long size = syscall(SYS_keyctl, KEYCTL_READ, keyring, keys, sizeof(keys));

	if (size < 0)
		return strerror(errno);
	if (!size)
		return "it is empty";
	if ((size_t)size > sizeof(keys))
		return "it has more than 1024 keys";
	/* The kernel would also search a nested keyring, which the restriction does not cover. */
	for (size_t i = 0; i < (size_t)size / sizeof(*keys); i++) {
		errno = 0;
		if (key_description_starts(keys[i], "keyring;") || errno == EACCES)
			return "it contains another keyring, or a key that root cannot view";
	}
	return NULL;
}

static const char *keyring_resolve(struct access_keyring *keyring)
{
	/* The link gives this process the possessor's rights, and keeps the serial number from being reused. */
	const long serial = syscall(SYS_keyctl, KEYCTL_SEARCH, (long)KEY_SPEC_USER_KEYRING, "keyring", keyring->name,
				    (long)KEY_SPEC_PROCESS_KEYRING);
	const char *failure;

	if (serial < 0)
		return errno == ENOKEY ? "not found in root's user keyring; create it and reload the policy"
				       : strerror(errno);
	if (!key_description_starts(serial, "keyring;0;"))
		return "it does not belong to root";
	failure = keyring_check_restriction(serial);
	if (!failure)
		failure = keyring_check_keys(serial);
	if (!failure)
		keyring->id = (int32_t)serial;
	return failure;
}

void keyrings_resolve(struct access_keyrings *keyrings, const char *name, json_t *warnings)
{
	if (keyrings->count && !keyrings_are_supported())
		json_array_append_new(
			warnings,
			json_sprintf(
				"%s:%u: no program counts as signed on this kernel; signatures need Linux " FIRST_KERNEL,
				name, keyrings->keyring[0].line));
	/* Another user's policyctl cannot see root's keyrings. */
	if (getuid())
		return;
	for (unsigned i = ACCESS_KEYRINGS_SYSTEM; i < keyrings->count; i++) {
		struct access_keyring *keyring = &keyrings->keyring[i];
		const char *failure = keyring_resolve(keyring);

		if (failure)
			json_array_append_new(warnings, json_sprintf("%s:%u: keyring=%s matches no program: %s", name,
								     keyring->line, keyring->name, failure));
	}
}
