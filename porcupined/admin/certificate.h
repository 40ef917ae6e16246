/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands for the certificates of ACME. */
#ifndef PORCUPINED_ADMIN_CERTIFICATE_H
#define PORCUPINED_ADMIN_CERTIFICATE_H

#include "porcupined/admin/admin.h"

extern const struct admin_verb acme_verbs[];
extern const size_t acme_verbs_n;

#endif
