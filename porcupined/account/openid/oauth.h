/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validates the access tokens of one OpenID provider. See Documentation/design/sign-on.md. */
#ifndef PORCUPINED_ACCOUNT_OPENID_OAUTH_H
#define PORCUPINED_ACCOUNT_OPENID_OAUTH_H

#include <stdbool.h>
#include <stdint.h>

#include "porcupined/mail/value/address.h"

#define OAUTH_WHY_MAX 512

enum oauth_validation { OAUTH_VALIDATION_SIGNATURE, OAUTH_VALIDATION_INTROSPECTION };

/* The settings oauth.*. No string is NULL. */
struct oauth_config {
	char *issuer; /* "" = off */
	char *audience;
	char *scope;
	char *username_claim, *id_claim;
	char *client_id, *client_secret;
	char *web_client_id, *web_client_secret;
	char *ca_file;
	bool trust_unverified_email;
	int validation;                 /* enum oauth_validation */
	uint64_t timeout, key_lifetime; /* seconds */
};

enum oauth_verdict {
	OAUTH_VALID,
	OAUTH_INVALID,
	OAUTH_UNAVAILABLE,    /* the provider or the settings allow no verdict */
	OAUTH_NEEDS_PROVIDER, /* only from oauth_check_cached() */
};

struct oauth_check {
	const struct oauth_config *config;
	const char *token;
	const char *access_issuer; /* the provider's other name in access tokens, or NULL */
	uint64_t began;            /* monotonic ms; config->timeout runs from here */

	enum oauth_verdict verdict;
	char user[ADDRESS_MAX];  /* OAUTH_VALID: the claim's value, an address or a name without a domain */
	char id[ADDRESS_MAX];    /* the same for oauth.id_claim, or else for "sub"; "" if the token has none */
	int64_t issued;          /* Unix seconds; 0 if the token does not say */
	char why[OAUTH_WHY_MAX]; /* the cause of another verdict, for the operator; it never holds the token */
};

/* A node's knowledge of the provider: its endpoints, keys and open connections. It follows changes of the config. */
struct keel_buffer;
struct oauth_provider;

/* Returns NULL if memory is short. */
struct oauth_provider *oauth_provider_new(void);
/* Any thread: running and later requests to the provider fail within a second. */
void oauth_provider_stop(struct oauth_provider *provider);
void oauth_provider_free(struct oauth_provider **provider);
/*
 * Blocks. Downloads metadata that is missing or old, and logs a failure, whose cause it appends to error.
 * Returns the milliseconds until the next call.
 */
uint64_t oauth_provider_renew(struct oauth_provider *provider, const struct oauth_config *config,
			      struct keel_buffer *error);

/* Any thread. Sets the verdict without I/O, at the cost of verifying a signature. */
void oauth_check_cached(struct oauth_provider *provider, struct oauth_check *check);
/* Any thread, after OAUTH_NEEDS_PROVIDER. Blocks until the provider answers or the timeout ends. */
void oauth_check_online(struct oauth_provider *provider, struct oauth_check *check);

#endif
