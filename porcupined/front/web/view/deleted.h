/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of an account's deleted messages, which the console and the portal share. */
#ifndef PORCUPINED_FRONT_WEB_VIEW_DELETED_H
#define PORCUPINED_FRONT_WEB_VIEW_DELETED_H

#include "porcupined/front/web/view/view.h"

/* The hook load() of a form for selected messages, whose IDs would tell the visitor nothing. */
bool deleted_load(struct visit *visit);
/* The hook prepare(): turns the member "id" into the array "ids". */
const char *deleted_prepare(struct visit *visit, json_t *request);
/* Takes over request, an undelete.list with its address. */
void deleted_list_show(struct visit *visit, const struct view_form *forms, json_t *request);

#endif
