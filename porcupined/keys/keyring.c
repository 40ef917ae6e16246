// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/keyring.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/mail/mail.h"
#include "porcupined/mail/property.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/secret.h"

#define FILE_NAME "dkim-keys"
#define FILE_MAGIC "PORCDKM1"
#define CALL_TIMEOUT_MS 5000
#define AWAIT_PAUSE_MS 30000

struct keyring_domain {
	const char *name; /* "" for the stamp */
	const uint8_t *value;
	size_t len;
	bool active, pending;
	struct dkim_signer signers[DKIM_ALGORITHMS]; /* loaded at their first use */
	int n_signers;
};

struct keyring_copy {
	struct keel_buffer image;   /* as in the file, without its hash */
	struct keel_buffer domains; /* struct keyring_domain, by name; they point into the image */
	bool active;
};

struct keyring {
	struct mail *mail;
	char *directory;
	pthread_mutex_t lock;       /* of copy */
	pthread_mutex_t refreshing; /* is taken first; its holder may read copy without the lock */
	struct keyring_copy copy;
	_Atomic bool loaded;
	_Atomic bool idle; /* loaded, and without any active key */
	bool saved;
	_Atomic uint64_t await_after;
};

/* ---- a copy ---- */

static struct keyring_domain *copy_domains(const struct keyring_copy *copy, size_t *n)
{
	*n = copy->domains.len / sizeof(struct keyring_domain);
	return (struct keyring_domain *)(void *)copy->domains.data;
}

static void copy_free(struct keyring_copy *copy)
{
	size_t n;
	struct keyring_domain *domains = copy_domains(copy, &n);

	for (size_t i = 0; i < n; i++)
		for (int j = 0; j < domains[i].n_signers; j++)
			EVP_PKEY_free(domains[i].signers[j].key);
	keel_buffer_free(&copy->domains);
	keel_secret_free(&copy->image);
}

static int domain_compare(const void *a, const void *b)
{
	return strcmp(((const struct keyring_domain *)a)->name, ((const struct keyring_domain *)b)->name);
}

static struct keyring_domain *copy_find(const struct keyring_copy *copy, const char *name)
{
	size_t n;
	struct keyring_domain *domains = copy_domains(copy, &n);

	return n ? bsearch(&(struct keyring_domain){ .name = name }, domains, n, sizeof(*domains), domain_compare)
		 : NULL;
}

/* A damaged ring counts as active, so that its mail waits. */
static void domain_classify(struct keyring_domain *domain)
{
	KEEL_CLEANUP(dkim_ring_wipe) struct dkim_ring ring;

	domain->active = dkim_ring_decode(&ring, domain->value, domain->len) != 0;
	for (size_t i = 0; i < ring.n; i++) {
		domain->active |= ring.keys[i].state == DKIM_ACTIVE;
		domain->pending |= ring.keys[i].state == DKIM_PENDING;
	}
}

static int copy_index(struct keyring_copy *copy)
{
	struct keel_cursor cursor;
	const uint8_t *magic;

	keel_cursor_init(&cursor, copy->image.data, copy->image.len);
	magic = keel_cursor_take(&cursor, strlen(FILE_MAGIC));
	if (!magic || memcmp(magic, FILE_MAGIC, strlen(FILE_MAGIC)) != 0)
		return -EBADMSG;
	while (keel_cursor_left(&cursor)) {
		struct keyring_domain domain = { .name = (const char *)cursor.at };

		keel_cursor_skip(&cursor, strnlen(domain.name, keel_cursor_left(&cursor)) + 1);
		domain.len = keel_cursor_le32(&cursor);
		domain.value = keel_cursor_take(&cursor, domain.len);
		if (!domain.value)
			return -EBADMSG;
		if (*domain.name)
			domain_classify(&domain);
		copy->active |= domain.active;
		keel_buffer_append(&copy->domains, &domain, sizeof(domain));
	}
	return copy->domains.failed;
}

/* On success, *copy is the previous one. */
static int keyring_install(struct keyring *keyring, struct keyring_copy *copy)
{
	const struct keyring_copy previous = keyring->copy;
	const int ret = copy_index(copy);

	if (ret)
		return ret;
	pthread_mutex_lock(&keyring->lock);
	keyring->copy = *copy;
	keyring->loaded = true;
	keyring->idle = !copy->active;
	pthread_mutex_unlock(&keyring->lock);
	*copy = previous;
	return 0;
}

/* ---- the file ---- */

static int file_load(struct keyring *keyring)
{
	KEEL_CLEANUP(copy_free) struct keyring_copy copy = { 0 };
	KEEL_AUTO_CLOSE int directory = open(keyring->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	KEEL_AUTO_CLOSE int fd = directory < 0 ? -1 : openat(directory, FILE_NAME, O_RDONLY | O_CLOEXEC);
	const off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	struct keel_buffer *image = &copy.image;
	uint8_t hash[DKIM_HASH_SIZE];

	if (size < 0)
		return -errno;
	if (size < DKIM_HASH_SIZE)
		return -EBADMSG;
	if (keel_buffer_reserve(image, (size_t)size))
		return -ENOMEM;
	if (pread(fd, image->data, (size_t)size, 0) != size)
		return -EIO;
	image->len = (size_t)size - sizeof(hash);
	if (!EVP_Digest(image->data, image->len, hash, NULL, EVP_sha256(), NULL) ||
	    memcmp(hash, image->data + image->len, sizeof(hash)) != 0)
		return -EBADMSG;
	return keyring_install(keyring, &copy);
}

static int file_save(const struct keyring *keyring)
{
	const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC;
	KEEL_AUTO_CLOSE int directory = open(keyring->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	KEEL_AUTO_CLOSE int fd = directory < 0 ? -1 : openat(directory, FILE_NAME ".new", flags, 0600);
	const struct keel_buffer *image = &keyring->copy.image;
	uint8_t hash[DKIM_HASH_SIZE];
	int ret;

	if (fd >= 0)
		errno = ENOSPC; /* for a short write */
	if (fd >= 0 && EVP_Digest(image->data, image->len, hash, NULL, EVP_sha256(), NULL) &&
	    write(fd, image->data, image->len) == (ssize_t)image->len &&
	    write(fd, hash, sizeof(hash)) == sizeof(hash) && !fsync(fd) &&
	    !renameat(directory, FILE_NAME ".new", directory, FILE_NAME) && !fsync(directory))
		return 0;
	ret = -errno;
	/* An outdated file could say that a domain has no key. */
	unlinkat(directory, FILE_NAME, 0);
	unlinkat(directory, FILE_NAME ".new", 0);
	return ret;
}

/* ---- the store ---- */

static int property_collect(const struct store_property *property, void *image)
{
	const char *name = property->key + strlen(DKIM_PROPERTY);

	keel_buffer_append(image, name, strlen(name) + 1);
	keel_buffer_le32(image, (uint32_t)property->len);
	return keel_buffer_append(image, property->value, property->len);
}

/* Appends the stamp or all properties to an empty image. */
static int image_fetch(struct mail *mail, bool is_whole, struct keel_buffer *image)
{
	const struct properties site = { .mail = mail, .timeout_ms = CALL_TIMEOUT_MS };

	if (keel_buffer_puts(image, FILE_MAGIC))
		return -ENOMEM;
	if (is_whole)
		return property_list(site, DKIM_PROPERTY, property_collect, image);
	return property_visit(site, DKIM_PROPERTY, property_collect, image);
}

/* The stamp's name sorts first, so it begins the image. */
static bool keyring_has_stamp(const struct keyring *keyring, const struct keel_buffer *stamp)
{
	const struct keel_buffer *image = &keyring->copy.image;

	return keyring->loaded && image->len >= stamp->len && !memcmp(image->data, stamp->data, stamp->len) &&
	       (stamp->len > strlen(FILE_MAGIC) || image->len == stamp->len);
}

static int keyring_fetch(struct keyring *keyring)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	KEEL_CLEANUP(copy_free) struct keyring_copy copy = { 0 };
	int ret = image_fetch(keyring->mail, false, &copy.image);

	if (!ret && !keyring_has_stamp(keyring, &copy.image)) {
		copy.image.len = 0;
		ret = image_fetch(keyring->mail, true, &copy.image);
		if (!ret)
			ret = keyring_install(keyring, &copy);
		keyring->saved &= ret != 0;
	}
	if (ret || keyring->saved || !keyring->directory)
		return ret;
	ret = file_save(keyring);
	keyring->saved = !ret;
	if (ret)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot write the copy of the DKIM keys", "directory",
				 keyring->directory, "why", strerror(-ret), NULL);
	return 0;
}

int keyring_refresh(struct keyring *keyring)
{
	int ret;

	pthread_mutex_lock(&keyring->refreshing);
	ret = keyring_fetch(keyring);
	pthread_mutex_unlock(&keyring->refreshing);
	return ret;
}

void keyring_await(struct keyring *keyring)
{
	if (keyring->loaded || mail_now() < keyring->await_after)
		return;
	keel_worker_wait_begin();
	pthread_mutex_lock(&keyring->refreshing);
	if (!keyring->loaded && mail_now() >= keyring->await_after && keyring_fetch(keyring))
		keyring->await_after = mail_now() + AWAIT_PAUSE_MS;
	pthread_mutex_unlock(&keyring->refreshing);
	keel_worker_wait_end();
}

int keyring_new(struct mail *mail, const char *directory, struct keyring **out)
{
	struct keyring *keyring = malloc(sizeof(*keyring));
	int ret;

	if (!keyring)
		return -ENOMEM;
	*keyring = (struct keyring){ mail, directory ? strdup(directory) : NULL, PTHREAD_MUTEX_INITIALIZER,
				     PTHREAD_MUTEX_INITIALIZER };
	if (directory && !keyring->directory) {
		free(keyring);
		return -ENOMEM;
	}
	ret = directory ? file_load(keyring) : -ENOENT;
	keyring->saved = !ret;
	if (ret && ret != -ENOENT)
		keel_log(KEEL_LOG_WARNING, "cannot read the copy of the DKIM keys; fetching them from the cluster",
			 "directory", directory, "why", strerror(-ret), NULL);
	*out = keyring;
	return 0;
}

void keyring_free(struct keyring **keyring)
{
	struct keyring *taken = keel_take(*keyring);

	if (!taken)
		return;
	copy_free(&taken->copy);
	free(taken->directory);
	free(taken);
}

/* ---- questions ---- */

bool keyring_may_sign(struct keyring *keyring, const char *name)
{
	const struct keyring_domain *domain;
	bool may;

	if (keyring->idle || !name)
		return !keyring->idle;
	pthread_mutex_lock(&keyring->lock);
	domain = copy_find(&keyring->copy, name);
	may = !keyring->loaded || (domain && domain->active);
	pthread_mutex_unlock(&keyring->lock);
	return may;
}

static int domain_load(struct keyring_domain *domain)
{
	KEEL_CLEANUP(dkim_ring_wipe) struct dkim_ring ring;
	int ret = dkim_ring_decode(&ring, domain->value, domain->len);

	for (enum dkim_algorithm algorithm = 0; !ret && algorithm < DKIM_ALGORITHMS; algorithm++) {
		const struct dkim_key *key = dkim_ring_find(&ring, algorithm, DKIM_ACTIVE);

		if (key)
			ret = dkim_key_load(key, &domain->signers[domain->n_signers++]);
	}
	while (ret && domain->n_signers)
		EVP_PKEY_free(domain->signers[--domain->n_signers].key);
	return ret;
}

int keyring_signers(struct keyring *keyring, const char *name, struct dkim_signer signers[DKIM_ALGORITHMS])
{
	struct keyring_domain *domain;
	int ret;

	pthread_mutex_lock(&keyring->lock);
	domain = copy_find(&keyring->copy, name);
	ret = !keyring->loaded ? -EAGAIN : domain && domain->active && !domain->n_signers ? domain_load(domain) : 0;
	for (; domain && ret >= 0 && ret < domain->n_signers; ret++) {
		signers[ret] = domain->signers[ret];
		EVP_PKEY_up_ref(signers[ret].key);
	}
	pthread_mutex_unlock(&keyring->lock);
	return ret;
}

int keyring_ring(struct keyring *keyring, const char *name, struct dkim_ring *ring)
{
	const struct keyring_domain *domain;
	int ret;

	ring->n = 0;
	pthread_mutex_lock(&keyring->lock);
	domain = copy_find(&keyring->copy, name);
	ret = !keyring->loaded ? -EAGAIN : domain ? dkim_ring_decode(ring, domain->value, domain->len) : 0;
	pthread_mutex_unlock(&keyring->lock);
	return ret;
}

void keyring_pending(struct keyring *keyring, struct keel_buffer *names)
{
	const struct keyring_domain *domains;
	size_t n;

	pthread_mutex_lock(&keyring->lock);
	domains = copy_domains(&keyring->copy, &n);
	for (size_t i = 0; i < n; i++)
		if (domains[i].pending)
			keel_buffer_append(names, domains[i].name, strlen(domains[i].name) + 1);
	pthread_mutex_unlock(&keyring->lock);
}
