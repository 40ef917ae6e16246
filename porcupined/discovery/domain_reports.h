/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb domain.reports. Reports are ordinary mail in an account of the domain, which each call reads anew. */
#ifndef PORCUPINED_DISCOVERY_DOMAIN_REPORTS_H
#define PORCUPINED_DISCOVERY_DOMAIN_REPORTS_H

#include "porcupined/admin/admin.h"

extern const struct admin_verb domain_reports_verb;

#endif
