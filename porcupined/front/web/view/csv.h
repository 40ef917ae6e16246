/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tables as CSV (RFC 4180) for spreadsheets. Pure. */
#ifndef PORCUPINED_FRONT_WEB_VIEW_CSV_H
#define PORCUPINED_FRONT_WEB_VIEW_CSV_H

#include "porcupined/front/web/view/view.h"

void csv_header_append(struct keel_buffer *out, const struct view_column *columns);
void csv_row_append(struct keel_buffer *out, const struct view_column *columns, const json_t *row);

#endif
