/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classifies an upstream file by its name and content, and builds what is served for it. */
#ifndef JVM_BROKER_BROKER_PRODUCT_H
#define JVM_BROKER_BROKER_PRODUCT_H

#include "jvm-broker/broker/cache.h"
#include "jvm-broker/broker/path.h"

enum product_kind {
	PRODUCT_PLAIN,   /* no code: served unchanged */
	PRODUCT_ARCHIVE, /* a JAR, or a ZIP or container of any name with classes or archives */
	PRODUCT_CLASS,   /* a single class file */
};

struct product {
	struct keel_buffer rewritten; /* empty if the file is served unchanged */
	char *report;                 /* owned: JSON */
};

struct site;
struct unpacker;

static inline bool product_is_verified(enum product_kind kind)
{
	return kind != PRODUCT_PLAIN;
}

/* Logs a warning if the file may hold code that will not be verified. */
enum product_kind product_classify(const struct site *site, struct unpacker *unpacker, const struct path *path,
				   const uint8_t *data, size_t len);
/* Builds the product of the file that 'record' describes, into a zeroed *out. Returns 0, or an error of jar_make. */
int product_build(const struct site *site, struct unpacker *unpacker, const struct path *path,
		  const struct cache_name *record, const uint8_t *data, size_t len, struct product *out,
		  struct keel_buffer *error);
void product_exit(struct product *product);

#endif
