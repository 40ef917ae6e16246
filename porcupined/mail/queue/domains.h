/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The value of queue.held_domains: domains, separated by spaces or commas, compared without case. */
#ifndef PORCUPINED_MAIL_QUEUE_DOMAINS_H
#define PORCUPINED_MAIL_QUEUE_DOMAINS_H

#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

bool queue_domains_contain(const char *list, const char *domain);
/* Appends the list without the domain to out, which records a failure. */
void queue_domains_remove(const char *list, const char *domain, struct keel_buffer *out);

#endif
