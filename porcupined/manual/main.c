// SPDX-License-Identifier: GPL-2.0-or-later
/* Generates porcupined.conf(5) and porcupined-metrics(7) during the build. */
#include "porcupined/node/metrics.h"
#include "porcupined/node/settings.h"
#include "porcupined/store/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/manual.h"

#define ENTRY(list_, name_, text_) { .list = (list_), .name = (name_), .text = (text_) },
#define NODE_METRIC(kind, field, name, label, help) ENTRY("metrics", name, help)
#define STORE_METRIC(kind, field, name, help) ENTRY("metrics", name, help ".")
#define SMTP_REASON(name, code, status, reply, counter, glue, text) ENTRY("smtp-reasons", counter, text)
#define POP3_REASON(name, response, reply, counter, text) ENTRY("pop3-reasons", counter, text)
#define IMAP_REASON(name, answer, response, reply, counter, text) ENTRY("imap-reasons", counter, text)
#define MANAGESIEVE_REASON(name, response, code, reply, counter, text) ENTRY("managesieve-reasons", counter, text)

/* clang-format off */
static const struct keel_manual_entry entries[] = {
	NODE_METRICS(NODE_METRIC)
	STORE_METRICS(STORE_METRIC)
	SMTP_REASONS(SMTP_REASON)
	POP3_REASONS(POP3_REASON)
	IMAP_REASONS(IMAP_REASON)
	MANAGESIEVE_REASONS(MANAGESIEVE_REASON)
};
/* clang-format on */

static const char *setting_mark(const struct keel_setting *row)
{
	if (row->flags & NODE_SETTING_ALIKE)
		return "compared";
	return row->flags & NODE_SETTING_CLUSTER ? "cluster" : NULL;
}

int main(void)
{
	return keel_manual_generate(&(struct keel_manual){ .settings = &node_settings_table,
							   .setting_mark = setting_mark,
							   .entries = entries,
							   .entry_count = KEEL_COUNT(entries) });
}
