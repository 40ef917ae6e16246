/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings problems.*, checked and in the form that the jobs use. */
#ifndef PORCUPINED_NODE_PROBLEM_RULES_H
#define PORCUPINED_NODE_PROBLEM_RULES_H

#include "porcupined/mail/value/address.h"
#include "porcupined/node/problem/kind.h"
#include "porcupined/node/settings.h"

#define PROBLEM_URL_MAX 1000

/* A zeroed one is empty. */
struct problem_rules {
	bool mails, checks_domains;
	int64_t delay_ms;
	uint64_t queue_recipients;
	struct keel_buffer ignored; /* KIND or KIND:SUBJECT, each with a NUL */
	char outside_address[ADDRESS_MAX];
	char outside_server[PROBLEM_URL_MAX + 1], webhook[PROBLEM_URL_MAX + 1];
};

/* Returns 0, -ENOMEM, or -EINVAL with a message; 'error' may be NULL. problem_rules_exit() follows in any case. */
int problem_rules_init(struct problem_rules *rules, const struct node_settings *settings, struct keel_buffer *error);
void problem_rules_exit(struct problem_rules *rules);
int problem_settings_check(const struct node_settings *settings, struct keel_buffer *error);
bool problem_rules_ignore(const struct problem_rules *rules, enum problem_kind kind, const char *subject);

#endif
