/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one table of what each version adds. A node announces the greatest version that it supports. The active version
 * of a cluster is the least of those, and stays at CLUSTER_VERSION_AUTOMATIC until the operator finishes the upgrade.
 * See Documentation/design/cluster.md.
 */
#ifndef PORCUPINED_MAIL_VALUE_VERSION_H
#define PORCUPINED_MAIL_VALUE_VERSION_H

/* X(greatest version, release) */
#define CLUSTER_RELEASES(X) \
	X(4, "0.2.0") \
	X(9, "0.3.0") \
	X(10, "0.4.0") \
	X(11, "0.5.0") \
	X(12, "0.6.0") \
	X(13, "0.7.0")

#define CLUSTER_VERSION_AUTOMATIC 9u /* up to here, a version is active as soon as all nodes support it */
#define CLUSTER_VERSION_LATEST 13u

/* X(name, version, description for operators) */
#define CLUSTER_FEATURES(X) \
	X(ATTRIBUTES, 2, "imported attributes, and several bodies in one transaction") \
	X(SHARDS, 3, "several shards") \
	X(PROPERTIES, 4, "scripts, keys and mailing lists") \
	X(TOKENS, 5, "revoking a join token") \
	X(RECORDS, 6, "stored settings, routes, a new CA, and recovery in place") \
	X(DEFERRALS, 6, "hand-overs that pass a large one") \
	X(READS, 7, "reads without a write to the journal, and idle groups") \
	X(GROWTH, 7, "prepared splits, and copies that resume") \
	X(TALLY, 7, "limits that count on all nodes") \
	X(LINKS, 8, "renames and shared mailboxes") \
	X(KEPT, 9, "undelete, and restoring accounts") \
	X(PRESETS, 9, "forwarding and vacation replies without a script") \
	X(LOGINS, 9, "application passwords, master users and directory accounts") \
	X(SENDERS, 9, "an account's sending limit and sender addresses") \
	X(ACME, 9, "automatic certificates") \
	X(RESTORE_KEPT, 10, "deleted mail in restore --all") \
	X(GROUPS, 10, "local groups, and groups that limit their senders") \
	X(DOMAIN_LIMITS, 10, "limits of a domain") \
	X(EXCLUSIVE, 10, "refusing an account and an alias that two nodes add at one address") \
	X(SECRETS, 10, "new secrets for SRS and lists") \
	X(FINISH, 10, "a map, stores and backups that earlier releases refuse") \
	X(DEFAULTS, 11, "a level of defaults that is stored for all nodes") \
	X(TIEBREAKER, 11, "a tiebreaker for two servers") \
	X(FINISH_0_5, 11, "a map, stores and backups that release 0.4.0 refuses") \
	X(SENDER_LISTS, 12, "firm blocks, typed senders, and allowing the recipients of a user's mail") \
	X(FRAMES, 12, "compression of messages of any size, and reading only the requested part") \
	X(FINISH_0_6, 12, "a map, stores and backups that release 0.5.0 refuses") \
	X(FINISH_0_7, 13, "a map, stores and backups that release 0.6.0 refuses")

enum {
#define X(name, version, description) CLUSTER_VERSION_##name = (version),
	CLUSTER_FEATURES(X)
#undef X
};

#endif
