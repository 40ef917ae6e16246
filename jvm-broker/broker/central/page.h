/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The console's pages. Each function appends a whole HTML document to page->html. */
#ifndef JVM_BROKER_BROKER_CENTRAL_PAGE_H
#define JVM_BROKER_BROKER_CENTRAL_PAGE_H

#include "jvm-broker/broker/central/group.h"
#include "jvm-broker/broker/central/roster.h"
#include "jvm-broker/broker/central/state.h"
#include "jvm-broker/broker/jdk_index.h"

struct central;

struct page {
	const struct central *central;
	const struct state *state;
	const struct roster *roster;
	const struct jdk_index *jdks;
	const char *user;  /* NULL: not logged in */
	const char *token; /* for forms */
	const char *error; /* "" = none */
	const char *id, *search, *group;
	const char *draft; /* a policy that was not published; NULL = none */
	const char *draft_mode;
	struct keel_buffer html;
};

extern const char page_style[];

void page_login(struct page *page);
void page_clients(struct page *page);
void page_client(struct page *page);
void page_libraries(struct page *page);
void page_advisories(struct page *page);
void page_refusals(struct page *page);
void page_policy(struct page *page);
void page_revocations(struct page *page);
void page_failure(struct page *page);

/* Identifies the published policy and mode, so that the policy form detects a concurrent change. */
void page_policy_version(const struct page *page, char out[WIRE_SHA256_SIZE]);

#endif
