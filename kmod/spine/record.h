/* SPDX-License-Identifier: GPL-2.0-only */
/* What was decided here, told to the policy daemon, which writes the audit. */
#ifndef OSNC_SPINE_RECORD_H
#define OSNC_SPINE_RECORD_H

#include "kmod/include/uapi/linux/osnc_access.h"

/* Time and process are filled in here. In any context. What is too much, or finds no daemon, is counted as lost. */
void spine_record(struct osnc_access_record *record, const char *symbol /* or NULL */);

#endif
