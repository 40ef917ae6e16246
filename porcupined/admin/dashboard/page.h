/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The dashboard's pages. Each function appends a whole HTML document to page->html. No I/O and no clock. */
#ifndef PORCUPINED_ADMIN_DASHBOARD_PAGE_H
#define PORCUPINED_ADMIN_DASHBOARD_PAGE_H

#include <jansson.h>

#include "porcupined/admin/dashboard/history.h"
#include "tools/lib/keel/buffer.h"

struct dashboard_page {
	const char *node;  /* this node's name */
	const char *token; /* for forms */
	enum history_span span;
	struct keel_buffer html;
};

/* Follows keel_html_style. */
extern const char dashboard_style[];

/* error may be NULL. */
void dashboard_page_login(struct dashboard_page *page, const char *error);
/* status is the answer to cluster.status, or NULL if there was none; now is in Unix seconds. */
void dashboard_page_overview(struct dashboard_page *page, const json_t *status, const struct history *history,
			     int64_t now);

#endif
