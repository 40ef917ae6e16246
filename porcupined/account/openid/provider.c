// SPDX-License-Identifier: GPL-2.0-or-later
/* The cache of the provider's metadata and keys, and the two stages of a check. */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/account/openid/provider.h"
#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define FETCH_INTERVAL_MS 1000         /* between two downloads, however many forged tokens arrive */
#define STALE_MS (24ull * 3600 * 1000) /* beyond oauth.key_lifetime, while the provider is down */
#define RETRY_MS 30000                 /* after a failed renewal */
#define WAIT_STEP_US 10000

/* One download. Its JSON values never change, so threads share them by reference. */
struct metadata {
	json_t *source;    /* the settings that it was downloaded with; NULL: there is none */
	json_t *discovery; /* OpenID Connect Discovery 3 */
	json_t *keys;      /* an array; NULL with introspection */
	uint64_t time;     /* monotonic ms at the start of the download */
};

enum download {
	DOWNLOAD_EARLIER, /* began before the check, so it may lack the token's key */
	DOWNLOAD_CURRENT,
	DOWNLOAD_FAILED, /* has failed the check */
};

struct oauth_provider {
	struct oauth_https https;
	pthread_mutex_t lock; /* of the rest */
	struct metadata metadata;
	bool fetching;
	uint64_t attempt_time;       /* monotonic ms at the start of the last download */
	uint64_t finished_time;      /* the same for the last one that has ended */
	char failure[OAUTH_WHY_MAX]; /* of the last download, or "" */
};

/* Guards the reference counts of all metadata: Jansson does not order the last release after other threads' reads. */
static pthread_mutex_t references_lock = PTHREAD_MUTEX_INITIALIZER;

static void metadata_exit(struct metadata *metadata)
{
	pthread_mutex_lock(&references_lock);
	json_decref(metadata->source);
	json_decref(metadata->discovery);
	json_decref(metadata->keys);
	pthread_mutex_unlock(&references_lock);
	*metadata = (struct metadata){ 0 };
}

struct oauth_provider *oauth_provider_new(void)
{
	struct oauth_provider *provider = calloc(1, sizeof(*provider));

	if (!provider || !oauth_https_init(&provider->https)) {
		free(provider);
		return NULL;
	}
	pthread_mutex_init(&provider->lock, NULL);
	return provider;
}

void oauth_provider_stop(struct oauth_provider *provider)
{
	atomic_store(&provider->https.stopped, true);
}

void oauth_provider_free(struct oauth_provider **at)
{
	struct oauth_provider *provider = keel_take(*at);

	if (!provider)
		return;
	oauth_https_exit(&provider->https);
	metadata_exit(&provider->metadata);
	pthread_mutex_destroy(&provider->lock);
	free(provider);
}

static json_t *source_new(const struct oauth_config *config)
{
	return json_pack("[s, s, i]", config->issuer, config->ca_file, config->validation);
}

static uint64_t metadata_age(const struct metadata *metadata)
{
	return keel_clock_ms(CLOCK_MONOTONIC) - metadata->time;
}

/* Replaces *out with the cached metadata, or empties it if that is of other settings or too old for any use. */
static void metadata_get(struct oauth_provider *provider, const struct oauth_config *config, struct metadata *out)
{
	json_auto_t *source = source_new(config);
	const struct metadata *cached = &provider->metadata;

	metadata_exit(out);
	pthread_mutex_lock(&provider->lock);
	pthread_mutex_lock(&references_lock);
	if (json_equal(source, cached->source) && metadata_age(cached) < config->key_lifetime * 1000 + STALE_MS)
		*out = (struct metadata){ json_incref(cached->source), json_incref(cached->discovery),
					  json_incref(cached->keys), cached->time };
	pthread_mutex_unlock(&references_lock);
	pthread_mutex_unlock(&provider->lock);
}

static bool discovery_fetch(struct oauth_provider *provider, struct oauth_check *check, struct metadata *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
	const char *issuer = check->config->issuer;
	const char *slash = issuer[strlen(issuer) - 1] == '/' ? "" : "/";
	const char *named;

	if (keel_buffer_printf(&url, "%s%s.well-known/openid-configuration", issuer, slash))
		return oauth_check_fail(check, OAUTH_UNAVAILABLE, "out of memory");
	out->discovery = oauth_https_get(&provider->https, check, keel_buffer_text(&url));
	if (!out->discovery)
		return false;
	named = oauth_claim_text(out->discovery, "issuer");
	/* OpenID Connect Discovery 4.3 */
	if (strcmp(named, issuer) != 0)
		return oauth_check_fail(check, OAUTH_UNAVAILABLE,
					"the provider's issuer is \"%.200s\", which differs from oauth.issuer", named);
	return true;
}

static bool metadata_fetch(struct oauth_provider *provider, struct oauth_check *check, struct metadata *out)
{
	const bool needs_keys = check->config->validation == OAUTH_VALIDATION_SIGNATURE;
	const char *endpoint = needs_keys ? "jwks_uri" : "introspection_endpoint";
	json_auto_t *set = NULL;

	out->source = source_new(check->config);
	if (!discovery_fetch(provider, check, out))
		return false;
	if (!*oauth_claim_text(out->discovery, endpoint))
		return oauth_check_fail(check, OAUTH_UNAVAILABLE,
					"the provider publishes no %s: change oauth.validation", endpoint);
	if (!needs_keys)
		return true;
	set = oauth_https_get(&provider->https, check, oauth_claim_text(out->discovery, endpoint));
	if (!set)
		return false;
	out->keys = json_incref(json_object_get(set, "keys"));
	if (!json_array_size(out->keys))
		return oauth_check_fail(check, OAUTH_UNAVAILABLE, "the provider publishes no keys");
	return true;
}

/* With the lock, which it releases meanwhile. */
static void metadata_replace(struct oauth_provider *provider, struct oauth_check *check, uint64_t now)
{
	struct metadata fresh = { .time = now };
	bool fetched;

	provider->fetching = true;
	provider->attempt_time = now;
	pthread_mutex_unlock(&provider->lock);
	fetched = metadata_fetch(provider, check, &fresh);
	pthread_mutex_lock(&provider->lock);
	provider->fetching = false;
	provider->finished_time = now;
	snprintf(provider->failure, sizeof(provider->failure), "%s", fetched ? "" : check->why);
	if (!fetched) {
		metadata_exit(&fresh);
		return;
	}
	metadata_exit(&provider->metadata);
	provider->metadata = fresh;
}

/*
 * Waits for a download that starts after the check began, and so has every key that can have signed the token. One
 * download serves all checks that wait. An earlier one ends the wait too, unless it is the one of the time *seen.
 */
static enum download download_wait(struct oauth_provider *provider, struct oauth_check *check, uint64_t *seen)
{
	enum download download = DOWNLOAD_FAILED;

	pthread_mutex_lock(&provider->lock);
	for (;;) {
		const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);

		if (provider->metadata.time != *seen) {
			*seen = provider->metadata.time;
			download = *seen > check->began ? DOWNLOAD_CURRENT : DOWNLOAD_EARLIER;
			break;
		}
		if (provider->finished_time > check->began) {
			oauth_check_fail(check, OAUTH_UNAVAILABLE, "%s", provider->failure);
			break;
		}
		if (!oauth_check_time_left(check) || atomic_load(&provider->https.stopped)) {
			oauth_check_fail(check, OAUTH_UNAVAILABLE,
					 "the provider has not answered within oauth.timeout");
			break;
		}
		if (!provider->fetching && now > check->began && now >= provider->attempt_time + FETCH_INTERVAL_MS) {
			metadata_replace(provider, check, now);
			continue;
		}
		pthread_mutex_unlock(&provider->lock);
		usleep(WAIT_STEP_US);
		pthread_mutex_lock(&provider->lock);
	}
	pthread_mutex_unlock(&provider->lock);
	return download;
}

/* Returns the milliseconds for which the cached metadata needs no renewal. */
static uint64_t metadata_time_left(struct oauth_provider *provider, const struct oauth_config *config)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };
	const uint64_t lifetime = config->key_lifetime * 1000;
	uint64_t age;

	metadata_get(provider, config, &metadata);
	age = metadata_age(&metadata);
	return metadata.source && age < lifetime ? lifetime - age : 0;
}

uint64_t oauth_provider_renew(struct oauth_provider *provider, const struct oauth_config *config,
			      struct keel_buffer *error)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };
	struct oauth_check check = { .config = config, .began = keel_clock_ms(CLOCK_MONOTONIC) };
	const uint64_t lifetime = config->key_lifetime * 1000;
	enum download download = DOWNLOAD_EARLIER;
	uint64_t seen = 0;

	if (!*config->issuer)
		return lifetime;
	while (download == DOWNLOAD_EARLIER && !metadata_time_left(provider, config))
		download = download_wait(provider, &check, &seen);
	if (download != DOWNLOAD_FAILED)
		return metadata_time_left(provider, config);
	if (!atomic_load(&provider->https.stopped))
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot refresh the keys of the OpenID provider", "why",
				 check.why, NULL);
	keel_buffer_printf(error, "cannot refresh the keys: %s", check.why);
	return lifetime < RETRY_MS ? lifetime : RETRY_MS;
}

static bool config_check(struct oauth_check *check)
{
	const struct oauth_config *config = check->config;

	if (!*config->issuer)
		return oauth_check_fail(check, OAUTH_UNAVAILABLE, "oauth.issuer is not set");
	if (!*config->audience)
		return oauth_check_fail(check, OAUTH_UNAVAILABLE, "oauth.audience is not set");
	if (config->validation == OAUTH_VALIDATION_INTROSPECTION && !*config->client_id)
		return oauth_check_fail(check, OAUTH_UNAVAILABLE, "oauth.client_id is not set");
	return true;
}

static const char *access_issuer_get(const struct metadata *metadata)
{
	return oauth_claim_text(metadata->discovery, "access_token_issuer");
}

bool oauth_provider_access_issuer(struct oauth_provider *provider, const struct oauth_config *config,
				  struct keel_buffer *out)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };

	metadata_get(provider, config, &metadata);
	keel_buffer_puts(out, access_issuer_get(&metadata));
	return metadata.source != NULL;
}

void oauth_check_cached(struct oauth_provider *provider, struct oauth_check *check)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };
	KEEL_CLEANUP(oauth_jwt_exit) struct oauth_jwt jwt = { 0 };

	if (!config_check(check))
		return;
	if (!*check->token) {
		oauth_check_fail(check, OAUTH_INVALID, "the token is empty");
		return;
	}
	check->verdict = OAUTH_NEEDS_PROVIDER;
	if (check->config->validation == OAUTH_VALIDATION_INTROSPECTION)
		return;
	metadata_get(provider, check->config, &metadata);
	if (!oauth_token_is_signed(check->token, metadata.keys)) {
		check->verdict = OAUTH_NEEDS_SCREEN;
		return;
	}
	if (!oauth_jwt_init(&jwt, check) ||
	    !oauth_jwt_check_access(&jwt, check, access_issuer_get(&metadata), time(NULL)))
		return;
	if (oauth_jwt_verify(&jwt, metadata.keys))
		check->verdict = OAUTH_VALID;
}

static bool token_verify(const struct oauth_check *check, const json_t *keys)
{
	KEEL_CLEANUP(oauth_jwt_exit) struct oauth_jwt jwt = { 0 };
	struct oauth_check trial = *check;

	return oauth_token_is_signed(check->token, keys) && oauth_jwt_init(&jwt, &trial) &&
	       oauth_jwt_verify(&jwt, keys);
}

void oauth_provider_verify(struct oauth_provider *provider, struct oauth_check *check)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };
	enum download download;
	uint64_t seen = 0;

	do {
		download = download_wait(provider, check, &seen);
		if (download == DOWNLOAD_FAILED)
			return;
		metadata_get(provider, check->config, &metadata);
		if (token_verify(check, metadata.keys)) {
			check->verdict = OAUTH_VALID;
			return;
		}
	} while (download == DOWNLOAD_EARLIER);
	if (metadata.source)
		oauth_check_fail(check, OAUTH_INVALID, "no key of the provider has signed the token");
	else
		oauth_check_fail(check, OAUTH_UNAVAILABLE, "the settings have just changed");
}

static void signature_check(struct oauth_provider *provider, struct oauth_check *check)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };
	KEEL_CLEANUP(oauth_jwt_exit) struct oauth_jwt jwt = { 0 };

	oauth_provider_verify(provider, check);
	if (check->verdict != OAUTH_VALID || !oauth_jwt_init(&jwt, check))
		return;
	metadata_get(provider, check->config, &metadata);
	if (metadata.source)
		oauth_jwt_check_access(&jwt, check, access_issuer_get(&metadata), time(NULL));
	else
		oauth_check_fail(check, OAUTH_UNAVAILABLE, "the settings have just changed");
}

static void introspection_check(struct oauth_provider *provider, struct oauth_check *check)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };
	json_auto_t *answer = NULL;
	enum download download;
	uint64_t seen = 0;

	do {
		download = download_wait(provider, check, &seen);
		if (download == DOWNLOAD_FAILED)
			return;
		metadata_get(provider, check->config, &metadata);
	} while (!metadata.source && download == DOWNLOAD_EARLIER);
	if (!metadata.source) {
		oauth_check_fail(check, OAUTH_UNAVAILABLE, "the settings have just changed");
		return;
	}
	answer = oauth_https_introspect(&provider->https, check,
					oauth_claim_text(metadata.discovery, "introspection_endpoint"));
	if (answer && oauth_introspection_check(check, answer, time(NULL)))
		check->verdict = OAUTH_VALID;
}

void oauth_check_online(struct oauth_provider *provider, struct oauth_check *check)
{
	if (check->config->validation == OAUTH_VALIDATION_INTROSPECTION)
		introspection_check(provider, check);
	else
		signature_check(provider, check);
}

struct oauth_https *oauth_provider_https(struct oauth_provider *provider)
{
	return &provider->https;
}

json_t *oauth_provider_discover(struct oauth_provider *provider, struct oauth_check *check)
{
	KEEL_CLEANUP(metadata_exit) struct metadata metadata = { 0 };
	uint64_t seen = 0;

	while (!metadata_time_left(provider, check->config)) {
		const enum download download = download_wait(provider, check, &seen);

		if (download == DOWNLOAD_FAILED)
			return NULL;
		if (download == DOWNLOAD_CURRENT)
			break;
	}
	metadata_get(provider, check->config, &metadata);
	if (!metadata.source)
		oauth_check_fail(check, OAUTH_UNAVAILABLE, "the settings have just changed");
	return keel_take(metadata.discovery);
}
