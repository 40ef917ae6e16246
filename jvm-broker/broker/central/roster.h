/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The registered clients and their audit records. All text in them is printable (wire_printable). Clients are kept in
 * memory and register again after a restart; audit_log.h stores the records.
 */
#ifndef JVM_BROKER_BROKER_CENTRAL_ROSTER_H
#define JVM_BROKER_BROKER_CENTRAL_ROSTER_H

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/buffer.h"

#define ROSTER_CLIENTS_LEAST 10000 /* that it lists; more if the descriptors admit more */
#define ROSTER_JARS_PER_CLIENT 50  /* on average */
#define ROSTER_RECORDS_MAX 1000    /* in memory */

struct roster {
	json_t *clients; /* by id, in order of registration */
	json_t *records; /* oldest first */
	char *path;      /* of the audit file */
	size_t jars, clients_max;
	json_int_t started; /* it has no client that has been silent since this time */
};

/* How many clients a broker lists whose limit on descriptors is this. */
size_t roster_capacity(uint64_t descriptors);
/* Reads the newest records of directory's audit file. Returns 0 or -ENOMEM. */
int roster_init(struct roster *roster, const char *directory);
void roster_exit(struct roster *roster);

/* Adds or updates a client from its own description. Returns 0, -EINVAL or -ENOMEM. */
int roster_register(struct roster *roster, const json_t *description, const char *address, const char *group);
/* Notes that a client is alive and enforces this serial number. False if it is not registered. */
bool roster_touch(struct roster *roster, const char *id, json_int_t serial);
/* "running", "exited" or "unreachable" */
const char *roster_status(const json_t *client);
/* A new object: the keys of the JAR, which may be NULL, and the keys and status of its client. */
json_t *roster_use(const json_t *client, json_t *jar);
/* Whether the JAR may have a library that its description (library.h) does not name. */
bool roster_jar_is_unknown(const json_t *jar);
/* How many such JARs the clients have that have not exited. A client's unlisted code counts as one. */
size_t roster_count_unknown(const struct roster *roster);
/* How many of these clients have unlisted code, which a search by path or digest misses too. */
size_t roster_count_unlisted(const struct roster *roster);
/* A new object: for each digest, a description with the "libraries" that any client knows. It may come from a path. */
json_t *roster_libraries(const struct roster *roster);
/*
 * The JARs of all clients whose path or coordinates contain the text, whose digest begins with it, or that have a
 * library that it selects; those of exited clients last. Returns a new array of at most max uses. advised is NULL, or
 * the selectors of the advisory that the text names.
 */
json_t *roster_find_library(const struct roster *roster, const char *text, json_t *advised, size_t max, size_t *total);
/* Appends a client's records as lines of the audit file. Returns 0 or -ENOMEM. */
int roster_format_records(const json_t *records, const char *address, const char *group, struct keel_buffer *lines);
/* Lists the records of such lines, which it overwrites. */
void roster_keep_records(struct roster *roster, struct keel_buffer *lines);

#endif
