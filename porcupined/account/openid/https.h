/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Blocking requests to the provider, over verified TLS and reused connections. Any thread. */
#ifndef PORCUPINED_ACCOUNT_OPENID_HTTPS_H
#define PORCUPINED_ACCOUNT_OPENID_HTTPS_H

#include <curl/curl.h>
#include <pthread.h>
#include <stdatomic.h>

#include "porcupined/account/openid/oauth.h"
#include "porcupined/filter/token/claims.h"

#define OAUTH_HTTPS_IDLE_MAX 16

struct oauth_https {
	pthread_mutex_t lock;
	CURL *idle[OAUTH_HTTPS_IDLE_MAX]; /* each keeps its connections */
	size_t n_idle;
	atomic_bool stopped;
};

bool oauth_https_init(struct oauth_https *https);
void oauth_https_exit(struct oauth_https *https);
/* Each returns a JSON object; or NULL, with the check failed as OAUTH_UNAVAILABLE. */
json_t *oauth_https_get(struct oauth_https *https, struct oauth_check *check, const char *url);
/* RFC 7662 2.1 */
json_t *oauth_https_introspect(struct oauth_https *https, struct oauth_check *check, const char *url);
/* Sends an encoded form as config->client_id, which authenticates unless its secret is empty. Also returns a refusal. */
json_t *oauth_https_post(struct oauth_https *https, struct oauth_check *check, const char *url, const char *form);
/* RFC 6750 2.1 */
json_t *oauth_https_get_as(struct oauth_https *https, struct oauth_check *check, const char *url, const char *token);
/* Appends "&name=value" to a query or a form. */
void oauth_parameter_append(struct keel_buffer *out, const char *name, const char *value);
/* Milliseconds until the check's timeout, or 0. */
uint64_t oauth_check_time_left(const struct oauth_check *check);

#endif
