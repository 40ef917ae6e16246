/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Application passwords, as properties of their account. They are generated with 120 random bits, so a plain SHA-256
 * protects them. Pure.
 */
#ifndef PORCUPINED_ACCOUNT_APP_PASSWORD_H
#define PORCUPINED_ACCOUNT_APP_PASSWORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define APP_PASSWORD_KEY "app-password/" /* the name follows */
#define APP_PASSWORD_NAME_MAX 64         /* bytes */
#define APP_PASSWORD_KEY_SIZE (sizeof(APP_PASSWORD_KEY) + APP_PASSWORD_NAME_MAX)
#define APP_PASSWORD_DIGEST_SIZE 65 /* hexadecimal, with its NUL */
#define APP_PASSWORD_VALUE_SIZE 128
#define APP_PASSWORDS_MAX 100 /* of one account */
/* A removed password leaves its digest, so that a device which keeps trying it does not lock its user out of a directory. */
#define APP_PASSWORD_FAMILY "app-password" /* begins both kinds of keys */
#define APP_PASSWORD_FORMER_KEY APP_PASSWORD_FAMILY "-removed/"
#define APP_PASSWORD_FORMER_KEY_SIZE (sizeof(APP_PASSWORD_FORMER_KEY) + APP_PASSWORD_DIGEST_SIZE)
#define APP_PASSWORD_FORMER_SECONDS (UINT64_C(10) * 365 * 86400)

struct app_password {
	char digest[APP_PASSWORD_DIGEST_SIZE];
	uint64_t created, used; /* Unix seconds; used is 0 before the first login */
};

/* UTF-8 without control characters, and without a space at either end. */
bool app_password_name_is_valid(const char *name);
/* Returns false if the text cannot be an application password. */
bool app_password_digest(const char *password, char out[APP_PASSWORD_DIGEST_SIZE]);
/* Returns out. */
const char *app_password_former_key(const char *digest, char out[APP_PASSWORD_FORMER_KEY_SIZE]);
/* Returns the length of the value. */
size_t app_password_format(const struct app_password *password, char out[APP_PASSWORD_VALUE_SIZE]);
/* Returns false if the value is damaged. */
bool app_password_parse(const void *value, size_t len, struct app_password *out);
/* Whether a login at this time is recorded. Clients log in often, and each record is a replicated write. */
bool app_password_use_is_due(const struct app_password *password, uint64_t now);

#endif
