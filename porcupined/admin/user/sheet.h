/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tables as spreadsheets save them: RFC 4180 with any separator, in UTF-8 with LF. No I/O. */
#ifndef PORCUPINED_ADMIN_USER_SHEET_H
#define PORCUPINED_ADMIN_USER_SHEET_H

#include "tools/lib/keel/buffer.h"

#define SHEET_COLUMNS_MAX 1024 /* Exchange has several hundred */
#define SHEET_SEPARATORS ",;\t|"

/* The caller sets at and separator, and zeroes the rest. */
struct sheet {
	const char *at;
	char separator;
	unsigned lines; /* that have been passed */

	/* The last row. */
	unsigned line;
	size_t n;
	char *cells[SHEET_COLUMNS_MAX];    /* without quotes and surrounding white space */
	bool is_padded[SHEET_COLUMNS_MAX]; /* the cell had spaces just inside its quotes */
	struct keel_buffer text;
};

/*
 * Returns 1 for a row; 0 at the end; -EINVAL for a quote that is not closed, or not at the end of its cell; -E2BIG for
 * too many cells; -ENOMEM.
 */
int sheet_next(struct sheet *sheet);
/* Whether the row begins with #, as the "#TYPE" line of PowerShell does. "#" and "#1" are titles and numbers. */
bool sheet_is_comment(const struct sheet *sheet);
void sheet_exit(struct sheet *sheet);

#endif
