/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the junk model from the site's mailboxes, and finds the domains that it suits. Blocks. */
#ifndef PORCUPINED_JOBS_JUNK_BUILD_H
#define PORCUPINED_JOBS_JUNK_BUILD_H

#include "porcupined/jobs/junk/sample.h"

/* Appends the names of the first JUNK_DOMAINS_MAX local domains, each with a NUL. Returns 0 or -errno. */
int junk_domains_list(struct mail *mail, struct keel_buffer *names);
/* Fills an empty model, and the reader's local domains. Returns 0 or -errno. */
int junk_build(struct junk_reader *reader, struct junk_model *model);

#endif
