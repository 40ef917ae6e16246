// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/site.h"

#include <errno.h>
#include <openssl/rand.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/archive/jar_writer.h"
#include "jvm-broker/broker/maven.h"
#include "jvm-broker/change/named.h"
#include "jvm-broker/change/source.h"
#include "jvm-broker/rewrite/runtime.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define RELEASE_DEFAULT 17 /* if verify.image is not a JDK image */

/* ---- what clients have ------------------------------------------------------------------------------------------------------------------- */

struct site_world {
	_Atomic unsigned references;
	char *path;     /* owned: the files, with colons between */
	char *identity; /* owned: and what they were */
	uint8_t digest[DIGEST_SHA256_LEN];
	struct classpath_base base;
};

static void put_world(struct site_world **at)
{
	struct site_world *w = keel_take(*at);

	if (!w || atomic_fetch_sub(&w->references, 1) != 1)
		return;
	if (w->base.release)
		classpath_base_free(&w->base);
	free(w->path);
	free(w->identity);
	free(w);
}

static void add_element(const char *path, struct keel_buffer *elements, struct keel_buffer *identity)
{
	struct stat st = { 0 };

	keel_buffer_printf(elements, "%s%s", elements->len ? ":" : "", path);
	if (stat(path, &st))
		return;
	keel_buffer_printf(identity, "%s %lu %ld %ld.%09ld\n", path, (unsigned long)st.st_ino, (long)st.st_size,
			   (long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

static void complain(const char *path, const char *why, const char *counter)
{
	(void)counter;
	keel_log(KEEL_LOG_ERROR, "cannot read the clients' class path", "path", path, "why", why, NULL);
}

/* Of the octets of all files */
static int sum_world(struct site_world *w, struct keel_buffer *error)
{
	KEEL_AUTO_FREE char *copy = strdup(w->path);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer sums;
	char *rest = copy, *element;

	keel_buffer_init(&sums, 0);
	while (copy && (element = strsep(&rest, ":"))) {
		uint8_t digest[DIGEST_SHA256_LEN];
		const uint8_t *data;
		size_t size;
		const int ret = source_map(element, &data, &size);

		if (ret) {
			keel_buffer_printf(error, "verify.class_path: %s: %s", element,
					   ret == -EISDIR ? "is a directory, not a JAR" : strerror(-ret));
			return ret;
		}
		digest_sha256(data, size, digest);
		source_unmap(data, size);
		keel_buffer_append(&sums, digest, sizeof(digest));
	}
	digest_sha256(sums.data, sums.len, w->digest);
	return copy ? sums.failed : -ENOMEM;
}

static int read_world(struct site_world *w, struct keel_buffer *error)
{
	uint8_t salt[UNIVERSE_HASH];
	int ret = sum_world(w, error);

	if (ret)
		return ret;
	if (RAND_bytes(salt, sizeof(salt)) != 1)
		return -EIO;
	ret = classpath_base_open(w->path, classpath_release(w->path) ?: RELEASE_DEFAULT, salt, complain, &w->base);
	if (ret)
		keel_buffer_puts(error, "cannot read verify.image or verify.class_path");
	return ret;
}

static int make_world(const struct broker_settings *s, const struct site *old, struct site_world **out,
		      struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer path = { 0 }, identity = { 0 };
	struct site_world *w;
	struct stat st;
	int ret;

	*out = NULL;
	if (!*s->image || stat(s->image, &st)) {
		keel_log(KEEL_LOG_WARNING, "JDK image not found; deferring link checks to run time", "verify.image",
			 s->image, NULL);
		return 0;
	}
	add_element(s->image, &path, &identity);
	for (size_t i = 0; s->class_path && s->class_path[i]; i++)
		add_element(s->class_path[i], &path, &identity);
	if (!keel_buffer_text(&path) || !keel_buffer_text(&identity))
		return -ENOMEM;
	if (old && old->world && !strcmp(old->world->identity, keel_buffer_text(&identity))) {
		*out = old->world;
		atomic_fetch_add(&old->world->references, 1);
		return 0;
	}
	w = calloc(1, sizeof(*w));
	if (!w)
		return -ENOMEM;
	w->references = 1;
	w->path = strdup(keel_buffer_text(&path));
	w->identity = strdup(keel_buffer_text(&identity));
	ret = w->path && w->identity ? read_world(w, error) : -ENOMEM;
	if (ret)
		put_world(&w);
	*out = w;
	return ret;
}

/* ---- files of the site's own --------------------------------------------------------------------------------------------------------------- */

static int add_runtime(const struct policy *p, struct archive_writer *w, struct archive_deflater *deflater)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer class;
	int ret = 0;

	keel_arena_init(&arena, 0);
	keel_buffer_init(&class, 0);
	for (unsigned i = 0; i < REWRITE_RUNTIME_N && !ret; i++) {
		char name[REWRITE_PACKAGE_MAX + 32];
		const int len = snprintf(name, sizeof(name), "%s%s.class", p->package, rewrite_runtime_name(i));

		keel_buffer_clear(&class);
		if (rewrite_runtime_emit(i, p->package, &p->limits, &arena, &class))
			return -ENOMEM;
		ret = archive_writer_add(w, name, (size_t)len, class.data, class.len, deflater);
	}
	return ret;
}

static int add_meter(const struct policy *p, struct archive_writer *w, struct archive_deflater *deflater)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer class = { 0 };
	char name[REWRITE_PACKAGE_MAX + REWRITE_DOMAIN_MAX + 32];
	const int len = snprintf(name, sizeof(name), "%s" REWRITE_DOMAIN_METER "%s.class", p->package, p->domain);

	keel_arena_init(&arena, 0);
	if (rewrite_runtime_emit_domain(p->package, p->domain, &p->limits, &arena, &class))
		return -ENOMEM;
	return archive_writer_add(w, name, (size_t)len, class.data, class.len, deflater);
}

/* The classes and resources of the site's own jar */
static int add_own(const char *path, struct archive_writer *w, struct keel_buffer *error)
{
	KEEL_CLEANUP(sources_free) struct sources sources;
	const struct archive *a;
	int ret = 0;

	sources_init(&sources, NULL, complain);
	if (!*path)
		return 0;
	if (sources_add(&sources, path))
		return -ENOMEM;
	if (sources.n != 1 || !sources.list->is_archive) {
		keel_buffer_printf(error, "runtime.classes: %s is not a JAR", path);
		return -EINVAL;
	}
	a = &sources.list->archive;
	for (uint32_t i = 0; i < a->n && !ret; i++)
		if (!a->entries[i].reason && (a->entries[i].name_len < 9 || memcmp(a->entries[i].name, "META-INF/", 9)))
			ret = archive_writer_copy(w, a, &a->entries[i]);
	return ret;
}

static int make_runtime(struct site *site, const struct broker_settings *s, struct keel_buffer *error)
{
	const struct jar_maker maker = { .signer = site->signer, .unpacked = UINT64_MAX, .always_sign = true };
	struct archive_deflater *deflater = archive_deflater_new(6);
	KEEL_CLEANUP(archive_writer_free) struct archive_writer w;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer plain;
	json_t *report = NULL;
	int ret;

	keel_buffer_init(&plain, 0);
	archive_writer_init(&w, &plain, false);
	ret = deflater ? add_runtime(&site->policy, &w, deflater) : -ENOMEM;
	for (size_t i = 0; i < site->domains_n && !ret; i++)
		ret = add_meter(&site->domains[i], &w, deflater);
	ret = ret ?: add_own(s->classes, &w, error) ?: archive_writer_end(&w);
	/* a build that still depends on the runtime would copy its signature into a shaded JAR */
	if (site->attest)
		ret = ret ?: keel_buffer_append(&site->runtime.octets, plain.data, plain.len);
	else
		ret = ret ?: jar_make(&maker, plain.data, plain.len, &site->runtime.octets, &report, error);
	json_decref(report);
	archive_deflater_free(&deflater);
	return ret;
}

static int make_files(struct site *site, const struct broker_settings *s, struct keel_buffer *error)
{
	struct site_file *const files[] = { &site->runtime, &site->runtime_pom, &site->certificate };
	const struct keel_buffer *pem = signer_certificate(site->signer);
	int ret;

	for (size_t i = 0; i < KEEL_COUNT(files); i++)
		keel_buffer_init(&files[i]->octets, 0);
	keel_buffer_append(&site->certificate.octets, pem->data, pem->len);
	keel_buffer_puts(&site->runtime_pom.octets,
			 "<project xmlns=\"http://maven.apache.org/POM/4.0.0\">\n"
			 "  <modelVersion>4.0.0</modelVersion>\n"
			 "  <groupId>dvm</groupId>\n  <artifactId>dvm-runtime</artifactId>\n  <version>1</version>\n"
			 "</project>\n");
	ret = make_runtime(site, s, error);
	for (size_t i = 0; i < KEEL_COUNT(files) && !ret; i++)
		ret = files[i]->octets.failed
			      ?: digest_all(files[i]->octets.data, files[i]->octets.len, &files[i]->digests);
	return ret;
}

const struct site_file *site_file(const struct site *site, enum path_kind kind)
{
	return kind == PATH_RUNTIME       ? &site->runtime
	       : kind == PATH_RUNTIME_POM ? &site->runtime_pom
	       : kind == PATH_CERTIFICATE ? &site->certificate
					  : NULL;
}

/* ---- the site ------------------------------------------------------------------------------------------------------------------------------ */

static const struct policy *policy_of(const struct site *site, const struct path *path)
{
	if (named_matches(site->exempted, path->name))
		return &site->exempt;
	for (size_t i = 0; i < site->domains_n; i++)
		if (named_matches(site->domains[i].jars, path->name))
			return &site->domains[i];
	return &site->policy;
}

static int make_domains(struct site *site, const struct broker_settings *s, struct keel_buffer *error)
{
	size_t n = 0;
	int ret;

	while (s->limits && s->limits[n])
		n++;
	if (!n)
		return 0;
	site->domains = calloc(n, sizeof(*site->domains));
	ret = site->domains ? 0 : -ENOMEM;
	while (!ret && site->domains_n < n) {
		struct domain_limits limits;

		ret = domain_limits_parse(s->limits[site->domains_n], &limits, error)
			      ?: policy_init_domain(s, &limits, &site->domains[site->domains_n], error);
		site->domains_n += !ret;
	}
	return ret;
}

struct jar_maker site_maker(const struct site *site, const struct path *path)
{
	const struct policy *policy = policy_of(site, path);

	return (struct jar_maker){ .policy = policy,
				   .base = site->world ? &site->world->base : NULL,
				   .signer = site->signer,
				   .class_path = policy_needs_runtime(policy) ? PATH_RUNTIME_NAME : NULL,
				   .unpacked = site->unpacked,
				   .release = site->world ? site->world->base.release : VERIFY_RELEASE_MAX,
				   .attest = site->attest,
				   .strict = site->strict,
				   .tolerated = named_matches(site->tolerated, path->name),
				   .always_sign = path->kind == PATH_JAR };
}

const uint8_t *site_environment(const struct site *site)
{
	return site->world ? site->world->digest : NULL;
}

/* Of the program itself: another build may make something else of the same jar. */
static void sum_program(uint8_t out[DIGEST_SHA256_LEN])
{
	const uint8_t *data;
	size_t size;

	if (source_map("/proc/self/exe", &data, &size)) {
		digest_sha256(OSNC_VERSION, sizeof(OSNC_VERSION), out);
		return;
	}
	digest_sha256(data, size, out);
	source_unmap(data, size);
}

static void sum(struct site *site)
{
	uint8_t parts[3][DIGEST_SHA256_LEN] = { 0 };

	memcpy(parts[0], signer_digest(site->signer), DIGEST_SHA256_LEN);
	if (site->world)
		memcpy(parts[1], site->world->digest, DIGEST_SHA256_LEN);
	sum_program(parts[2]);
	digest_sha256(parts, sizeof(parts), site->digest);
}

bool site_keeps_first_bytes(const struct site *site, const char *name)
{
	return site->upstream.fetcher && maven_is_release(name) && !named_matches(site->mutable, name);
}

void site_key(const struct site *site, const struct path *path, enum product_kind kind,
	      const uint8_t input[DIGEST_SHA256_LEN], uint8_t key[DIGEST_SHA256_LEN])
{
	uint8_t parts[4][DIGEST_SHA256_LEN] = { 0 };

	/* It also decides which files pass as they are; those depend on nothing else. */
	parts[3][3] = site->strict;
	if (product_is_verified(kind)) {
		const struct jar_maker maker = site_maker(site, path);

		parts[3][0] = (uint8_t)kind;
		parts[3][1] = maker.tolerated;
		parts[3][2] = maker.always_sign;
		memcpy(parts[0], site->digest, DIGEST_SHA256_LEN);
		memcpy(parts[1], policy_of(site, path)->digest, DIGEST_SHA256_LEN);
	}
	memcpy(parts[2], input, DIGEST_SHA256_LEN);
	digest_sha256(parts, sizeof(parts), key);
}

int site_new(const struct broker_settings *s, const struct site *old, struct site **out, struct keel_buffer *error)
{
	struct site *site = calloc(1, sizeof(*site));
	int ret;

	if (!site)
		return -ENOMEM;
	site->references = 1;
	site->attest = broker_mode(s) == BROKER_MODE_ATTEST;
	site->strict = s->strict;
	site->fresh = s->fresh;
	site->fresh_missing = s->fresh_missing < s->fresh ? s->fresh_missing : s->fresh;
	site->unpacked = s->unpacked;
	site->containers = (struct unpacker_limits){ .memory = s->container_memory, .seconds = s->container_time };
	ret = upstream_init(s, &site->upstream, error) ?: policy_init(s, &site->policy, error);
	ret = ret ?: policy_init_exempt(s, &site->exempt, error) ?: make_domains(site, s, error);
	site->exempted = policy_join(s->exempt);
	site->tolerated = policy_join(s->tolerated);
	site->mutable = policy_join(s->mutable);
	if (!site->exempted || !site->tolerated || !site->mutable)
		ret = -ENOMEM;
	if (!ret)
		ret = access_init(s, &site->access, error);
	ret = ret ?: signer_new(s->certificate, s->key, &site->signer, error);
	ret = ret ?: make_world(s, old, &site->world, error) ?: make_files(site, s, error);
	if (ret) {
		site_put(&site);
		return ret;
	}
	sum(site);
	*out = site;
	return 0;
}

struct site *site_get(struct site *site)
{
	atomic_fetch_add(&site->references, 1);
	return site;
}

void site_put(struct site **at)
{
	struct site *site = keel_take(*at);

	if (!site || atomic_fetch_sub(&site->references, 1) != 1)
		return;
	access_exit(&site->access);
	upstream_exit(&site->upstream);
	policy_free(&site->policy);
	policy_free(&site->exempt);
	for (size_t i = 0; i < site->domains_n; i++)
		policy_free(&site->domains[i]);
	free(site->domains);
	free(site->exempted);
	free(site->tolerated);
	free(site->mutable);
	signer_free(&site->signer);
	put_world(&site->world);
	keel_buffer_free(&site->runtime.octets);
	keel_buffer_free(&site->runtime_pom.octets);
	keel_buffer_free(&site->certificate.octets);
	free(site);
}
