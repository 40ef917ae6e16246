/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spine.ko, seen from the daemon: it gets the matrix as soon as it is there, asks who an extension or a device is, and tells what it decided. Main thread
 * only.
 */
#ifndef POLICYD_SPINE_H
#define POLICYD_SPINE_H

#include <stdbool.h>

#include "kmod/include/uapi/linux/osnc_access.h"

struct spine;

struct spine_face {
	/* The SID of an extension, which has an owner, or of a device; one that nobody has if none is left. */
	unsigned (*label)(bool extension, const char *name, unsigned owner, void *arg);
	unsigned (*function)(const char *symbol, void *arg); /* its SID */
	void (*record)(const struct osnc_access_record *record, const char *function, void *arg);
	void *arg;
};

/* A question of the self-test; see OSNC_ACCESS_CMD_TRY. */
struct spine_trial {
	unsigned sid;     /* if name is NULL: the subject that is to install */
	int program;      /* else: a descriptor of the program to check */
	const char *name; /* and the function that is forbidden */
};

/* The descriptors of the maps are borrowed. 0 or -errno. */
int spine_open(int state, int vectors, int helpers, int devices, const struct spine_face *face, struct spine **out);
void spine_close(struct spine **spine);
/* Once a second: the module may come at any time. */
void spine_beat(struct spine *s);
/* The matrix was swapped: nothing is done by the old one from the return on, in the LSM programs neither. 1; 0: there is no module, and nobody has waited; or -errno. */
int spine_renew(const struct spine *s);
/* Returns 0 if the module allows it, -EACCES if it refuses, or another -errno. */
int spine_try(const struct spine *s, const struct spine_trial *trial);
/* Differs for each load of the module; 0: it is not loaded. */
int spine_instance(const struct spine *s);
/* Readable when the module has something to say. */
int spine_fd(const struct spine *s);
void spine_read(struct spine *s);
/* Answers the module's label requests for the extensions that were installed before the first policy. */
void spine_sync(struct spine *s);
/* Whether the module is there and decides by the matrix. */
bool spine_connected(const struct spine *s);
/* Extensions that the module did not let in since it was loaded. */
unsigned spine_refused(void);
/* Records that the module could not send. */
unsigned spine_lost(const struct spine *s);

#endif
