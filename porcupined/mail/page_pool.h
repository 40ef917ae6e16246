/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The process's store for the pages of views and mirrors; see keel/pages.h. A page is found by all of its bytes, and by
 * nothing else, so a holder can get only what it already has. Thread-safe.
 */
#ifndef PORCUPINED_MAIL_PAGE_POOL_H
#define PORCUPINED_MAIL_PAGE_POOL_H

#include "tools/lib/keel/pages.h"

/* The holders of one account. A zeroed one has no pages. */
struct page_tenant {
	_Atomic size_t bytes;   /* of their pages, each counted once */
	_Atomic size_t largest; /* the most bytes that one holder has had */
};

/* Outlasts its references. */
struct page_holder {
	struct keel_page_store store;
	struct page_tenant *tenant;
	size_t bytes;
};

/* tenant may be NULL. */
void page_holder_init(struct page_holder *holder, struct page_tenant *tenant);
/* Before the first page. report() gets each change of the pool's size, in bytes. */
void page_pool_observe(void (*report)(int64_t change));

#endif
