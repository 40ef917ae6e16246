/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control socket's verbs for central control. arg is the struct broker. */
#ifndef JVM_BROKER_BROKER_CENTRAL_CONTROL_H
#define JVM_BROKER_BROKER_CENTRAL_CONTROL_H

#include "tools/lib/keel/control.h"

/* clang-format off */
#define CENTRAL_VERBS(X) \
	X(publish,   "Publish a security policy: name, text, audit, group, learn.") \
	X(group_enroll, "The site file of a group, which is created if necessary: group, renew.") \
	X(group_remove, "Remove a group: group.") \
	X(previous,  "The policy and mode before the last publication: group.") \
	X(use,       "Choose the JDK of the clients that name none: jdk, group.") \
	X(groups,    "The groups of clients.") \
	X(learned,   "The policy that a group has learned: group.") \
	X(published, "The published policy and revocations: group.") \
	X(revoke,    "Revoke a JAR, library or advisory: sha256, reason, stop, hosts, dry_run.") \
	X(unrevoke,  "Withdraw a revocation: sha256.") \
	X(clients,   "The registered clients.") \
	X(library,   "The clients that run a JAR: library, coordinates or part of a path or a digest.") \
	X(advisories, "The advisories that affect clients.") \
	X(jdks,      "The secured JDKs and their versions.") \
	X(audit,     "The newest audit records.") \
	X(enroll,    "The site file for clients: renew.") \
	X(password,  "Generate a console user's password: user, remove.")
/* clang-format on */

/* Runs the verb that the request names. */
void central_control_run(struct keel_control_call *call, json_t *request, void *arg);

#endif
