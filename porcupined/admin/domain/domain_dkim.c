// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb domain.dkim: creates, imports, activates and retires a domain's DKIM keys. */
#include <errno.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/admin/verb.h"
#include "porcupined/filter/dkim/ring.h"
#include "porcupined/mail/property.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/secret.h"

#define DNS_NAME_MAX 253

struct domain_keys {
	const struct admin *admin;
	char domain[256], property[STORE_PROPERTY_KEY_MAX];
	bool stored, damaged, changed;
	uint64_t lsn, now;
	struct dkim_ring ring;
	struct dkim_key key;         /* that is being added */
	bool fresh[DKIM_ALGORITHMS]; /* the pending key has just been generated */
	const char *dns[DKIM_RING_KEYS];
};

static void keys_wipe(struct domain_keys *keys)
{
	explicit_bzero(keys, sizeof(*keys));
}

/* ---- the store ---- */

static int keys_take(const struct store_property *property, void *arg)
{
	struct domain_keys *keys = arg;

	keys->stored = true;
	keys->lsn = property->lsn;
	keys->damaged = dkim_ring_decode(&keys->ring, property->value, property->len) != 0;
	return 0;
}

static int keys_load(struct domain_keys *keys)
{
	snprintf(keys->property, sizeof(keys->property), DKIM_PROPERTY "%s", keys->domain);
	return property_visit(properties_of_site(keys->admin->mail), keys->property, keys_take, keys);
}

static int keys_store(struct domain_keys *keys)
{
	KEEL_CLEANUP(keel_secret_free) struct keel_buffer value = { 0 };
	uint8_t stamp[16];
	const int ret = RAND_bytes(stamp, sizeof(stamp)) > 0 ? dkim_ring_encode(&keys->ring, &value) : -EIO;
	const struct store_property_edit edits[] = {
		{ { keys->property, value.data, keys->ring.n ? value.len : 0, .lsn = keys->lsn },
		  keys->stored ? STORE_IF_SAME : STORE_IF_ABSENT,
		  .remove = !keys->ring.n },
		{ { DKIM_PROPERTY, stamp, sizeof(stamp) } },
	};

	return ret ? ret : property_edit(properties_of_site(keys->admin->mail), edits, KEEL_COUNT(edits));
}

int admin_dkim_remove(const struct admin *admin, const char *domain)
{
	KEEL_CLEANUP(keys_wipe) struct domain_keys keys = { .admin = admin };
	int ret;

	snprintf(keys.domain, sizeof(keys.domain), "%s", domain);
	ret = keys_load(&keys);
	keys.ring.n = 0;
	if (!ret && keys.stored)
		ret = keys_store(&keys);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return keys.stored;
}

/* ---- changes ---- */

static int keys_add(struct domain_keys *keys, struct keel_buffer *error)
{
	if (strlen(keys->key.selector) + strlen("._domainkey.") + strlen(keys->domain) > DNS_NAME_MAX)
		return admin_say(error, -ENAMETOOLONG, "%s._domainkey.%s is too long for DNS", keys->key.selector,
				 keys->domain);
	dkim_ring_add(&keys->ring, &keys->key);
	keys->changed = true;
	return 0;
}

static int keys_generate(struct domain_keys *keys, json_t *request, struct keel_buffer *error)
{
	const bool rotate = json_is_true(json_object_get(request, "rotate"));
	const bool ed25519 = json_is_true(json_object_get(request, "ed25519"));
	bool active[DKIM_ALGORITHMS], pending[DKIM_ALGORITHMS], none = true;
	int ret = 0;

	for (enum dkim_algorithm i = 0; i < DKIM_ALGORITHMS; i++) {
		active[i] = dkim_ring_find(&keys->ring, i, DKIM_ACTIVE) != NULL;
		pending[i] = dkim_ring_find(&keys->ring, i, DKIM_PENDING) != NULL;
		none &= !active[i] && !pending[i];
	}
	for (enum dkim_algorithm i = 0; !ret && i < DKIM_ALGORITHMS; i++) {
		const bool wanted = i == DKIM_RSA ? none || rotate : ed25519;

		/* A pending key stays: its record may be on its way. */
		if (pending[i] || !(active[i] ? rotate : wanted))
			continue;
		ret = dkim_key_generate(&keys->key, i, keys->now);
		ret = ret ? admin_say(error, ret, "cannot generate a key: %s", strerror(-ret)) : keys_add(keys, error);
		keys->fresh[i] = true;
	}
	return ret;
}

static int keys_import(struct domain_keys *keys, json_t *request, struct keel_buffer *error)
{
	const struct dkim_key *key = &keys->key, *known;
	const char *selector, *pem, *why;
	int ret = admin_text(request, "selector", &selector, error);

	if (!ret)
		ret = admin_text(request, "key", &pem, error);
	if (ret)
		return ret;
	if (dkim_key_import(&keys->key, selector, pem, strlen(pem), keys->now, &why))
		return admin_say(error, -EINVAL, "cannot import the key: %s", why);
	known = dkim_ring_named(&keys->ring, selector);
	if (known && (known->public_len != key->public_len ||
		      memcmp(known->public_key, key->public_key, key->public_len) != 0)) {
		if (known->state != DKIM_PENDING && !dkim_key_is_expired(known, keys->now))
			return admin_say(error, -EEXIST, "selector %s of %s has another key: choose a new selector",
					 selector, keys->domain);
	} else if (known && known->state != DKIM_RETIRED) {
		return 0;
	}
	return keys_add(keys, error);
}

static int keys_retire(struct domain_keys *keys, json_t *request, struct keel_buffer *error)
{
	const char *selector;
	struct dkim_key *key;
	const int ret = admin_text(request, "retire", &selector, error);

	if (ret)
		return ret;
	key = dkim_ring_named(&keys->ring, selector);
	if (!key)
		return admin_say(error, -ENOENT, "domain %s has no selector %s", keys->domain, selector);
	keys->changed = key->state != DKIM_RETIRED;
	dkim_ring_retire(&keys->ring, key, keys->now);
	return 0;
}

/* ---- DNS ---- */

static const char *key_look_up(const struct domain_keys *keys, const struct dkim_key *key)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };
	const struct admin_queue *queue = keys->admin->queue;
	char name[DKIM_SELECTOR_MAX + 280];
	int ret;

	snprintf(name, sizeof(name), "%s._domainkey.%s", key->selector, keys->domain);
	ret = queue->texts(queue->arg, name, &records);
	if (ret)
		return ret == -ENOENT || ret == -ENODATA ? "missing" : "unanswered";
	/* RFC 6376 3.6.2.2: with several records the result is undefined. */
	if (strlen((const char *)records.data) + 1 < records.len)
		return "several";
	return dkim_key_matches(key, (const char *)records.data) ? "published" : "different";
}

static void keys_look_up(struct domain_keys *keys)
{
	for (size_t i = 0; keys->admin->queue && i < keys->ring.n; i++) {
		const struct dkim_key *key = &keys->ring.keys[i];

		/* Asking for a record that cannot exist yet would make the resolver cache its absence. */
		if (key->state == DKIM_RETIRED || (key->state == DKIM_PENDING && keys->fresh[key->algorithm]))
			continue;
		keys->dns[i] = key_look_up(keys, key);
		if (!strcmp(keys->dns[i], "unanswered"))
			return;
	}
}

static void keys_activate(struct domain_keys *keys, bool force)
{
	for (size_t i = 0; i < keys->ring.n; i++) {
		struct dkim_key *key = &keys->ring.keys[i];

		if (key->state != DKIM_PENDING || !(force || (keys->dns[i] && !strcmp(keys->dns[i], "published"))))
			continue;
		dkim_ring_activate(&keys->ring, key, keys->now);
		keys->changed = true;
	}
}

/* ---- the verb ---- */

static const char *key_state_name(const struct dkim_key *key, uint64_t now)
{
	static const char *const names[] = { "pending", "active", "retired" };

	return dkim_key_is_expired(key, now) ? "expired" : names[key->state];
}

static json_t *key_describe(const struct domain_keys *keys, size_t i)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 }, zone = { 0 };
	const struct dkim_key *key = &keys->ring.keys[i];
	json_t *row;

	dkim_key_record(key, false, &text);
	dkim_key_record(key, true, &zone);
	row = json_pack("{s:s, s:s, s:i, s:s, s:I, s:s, s:o, s:s, s:s}", "selector", key->selector, "algorithm",
			dkim_algorithm_name(key->algorithm), "bits", (int)key->bits, "state",
			key_state_name(key, keys->now), "since", (json_int_t)key->since, "dns",
			keys->dns[i] ? keys->dns[i] : "unchecked", "name",
			json_sprintf("%s._domainkey.%s.", key->selector, keys->domain), "text", keel_buffer_text(&text),
			"value", keel_buffer_text(&zone));
	if (key->state == DKIM_RETIRED)
		json_object_set_new(row, "until", json_integer((json_int_t)key->since + DKIM_RETIRED_SECONDS));
	return row;
}

static const char *keys_selector(struct domain_keys *keys, enum dkim_algorithm algorithm)
{
	const struct dkim_key *key = dkim_ring_find(&keys->ring, algorithm, DKIM_ACTIVE);

	return key ? key->selector : "-";
}

static int keys_commit(struct domain_keys *keys, struct keel_buffer *error)
{
	const int ret = keys_store(keys);

	if (ret == -ESTALE || ret == -EEXIST)
		return admin_say(error, ret, "the keys of %s were changed meanwhile: try again", keys->domain);
	if (ret)
		return admin_change_failed(keys->admin, ret, "not stored", error);
	keel_log(KEEL_LOG_NOTICE, "DKIM keys changed", "domain", keys->domain, "active_rsa",
		 keys_selector(keys, DKIM_RSA), "active_ed25519", keys_selector(keys, DKIM_ED25519), NULL);
	/* So that the change is in use on the other nodes when the command returns. */
	if (mail_replicated(keys->admin->mail))
		usleep(DKIM_REFRESH_MS * 1500);
	return 0;
}

static int keys_open(struct domain_keys *keys, json_t *request, struct keel_buffer *error)
{
	struct mail_resolve found;
	int ret = admin_domain(request, keys->domain, error);

	if (ret)
		return ret;
	ret = admin_resolve(keys->admin->mail, keys->domain, &found);
	if (!ret && !found.local)
		return admin_say(error, -ENOENT, "domain %s is not local: add it first%s", keys->domain,
				 remedy_hint("domain add", keys->domain).text);
	if (!ret)
		ret = keys_load(keys);
	if (ret)
		return admin_say(error, ret, "cannot read the DKIM keys of %s: %s", keys->domain, strerror(-ret));
	if (!keys->damaged)
		return 0;
	keys->ring.n = 0;
	if (json_is_true(json_object_get(request, "rotate")) && json_is_true(json_object_get(request, "force")))
		return 0;
	return admin_say(error, -EBADMSG, "the DKIM keys of %s are damaged or of a later release: %s replaces them",
			 keys->domain,
			 remedy_option_as("force", "--rotate --force", "\"rotate\" with \"force\"",
					  "porcupinectl domain dkim --rotate --force"));
}

ADMIN_RUN(admin_domain_dkim)
{
	KEEL_CLEANUP(keys_wipe) struct domain_keys keys = { .admin = admin, .now = (uint64_t)time(NULL) };
	const bool status = json_is_true(json_object_get(request, "status"));
	const bool retire = !status && json_object_get(request, "retire");
	json_t *rows;
	int ret = keys_open(&keys, request, error);

	if (!ret && retire)
		ret = keys_retire(&keys, request, error);
	else if (!ret && !status && !json_is_true(json_object_get(request, "activate")))
		ret = json_object_get(request, "key") ? keys_import(&keys, request, error)
						      : keys_generate(&keys, request, error);
	if (ret)
		return ret;
	/* Neither forcing nor retiring may wait for DNS: a key may have leaked. */
	if (status || (!retire && !json_is_true(json_object_get(request, "force"))))
		keys_look_up(&keys);
	if (!status && !retire)
		keys_activate(&keys, json_is_true(json_object_get(request, "force")));
	ret = keys.changed ? keys_commit(&keys, error) : 0;
	if (ret)
		return ret;
	rows = json_array();
	for (size_t i = 0; i < keys.ring.n; i++)
		json_array_append_new(rows, key_describe(&keys, i));
	*result = json_pack("{s:s, s:b, s:o}", "domain", keys.domain, "changed", keys.changed, "keys", rows);
	return 0;
}
