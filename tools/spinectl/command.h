/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of subcommands: options and operands become a request, the answer becomes text. */
#ifndef SPINECTL_COMMAND_H
#define SPINECTL_COMMAND_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "tools/lib/keel/subcommand.h"

/* The options before the subcommand. */
struct global {
	const char *socket;
	bool json;
};

/* Every option of every subcommand; a subcommand's rows say which it takes. */
struct given {
	bool json;
	bool prometheus;
	bool reset, discard_maps;
	const char *name, *object, *on_failure, *match, *program;
	const char **set;                                              /* NAME=VALUE; ends in NULL */
	uint64_t priority, rate, burst, tick, owner, limit, port, cpu; /* UNSET: not given */
};

#define UNSET UINT64_MAX

struct command {
	struct keel_subcommand sub;
	const char *verb; /* of the control socket */
	/* Fills the request. 0 or -errno with error. */
	int (*fill)(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
	/* Prints a good answer. NULL: prints nothing. */
	void (*show)(const struct given *given, const json_t *answer, FILE *out);
	/* Instead of the request above, several: the answer to print, or an exit status after words on stderr. NULL: one request. */
	int (*run)(const struct global *global, const struct given *given, char **operands, int n, json_t **answer);
};

extern const struct keel_subcommands commands; /* of struct command */

/* main.c: 0 with a good answer, a new reference, which may be NULL if nobody wants it; or an exit status, and the reason is on stderr. Takes the request. */
int ask(const struct global *global, json_t *request, json_t **answer);

/* router.c */
int run_router_start(const struct global *global, const struct given *given, char **operands, int n, json_t **answer);
int run_router_stop(const struct global *global, const struct given *given, char **operands, int n, json_t **answer);

/* map.c: dump and get; set and delete */
int run_map_read(const struct global *global, const struct given *given, char **operands, int n, json_t **answer);
int run_map_write(const struct global *global, const struct given *given, char **operands, int n, json_t **answer);

/* request.c */
/* Puts the object file into the request. 0 or -errno with error. */
int set_object(const char *path, json_t *request, struct keel_buffer *error);
int fill_device_add(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_install(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_replace(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
/* [DEVICE [NAME]] */
int fill_which(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);

/* show.c */
void show_devices(const struct given *given, const json_t *answer, FILE *out);
void show_routers(const struct given *given, const json_t *answer, FILE *out);
void show_installed(const struct given *given, const json_t *answer, FILE *out);
void show_list(const struct given *given, const json_t *answer, FILE *out);
void show_whole(const struct given *given, const json_t *answer, FILE *out);
void show_stats(const struct given *given, const json_t *answer, FILE *out);
void show_endpoints(const struct given *given, const json_t *answer, FILE *out);
void show_reasons(const struct given *given, const json_t *answer, FILE *out);
void show_maps(const struct given *given, const json_t *answer, FILE *out);
void show_elements(const struct given *given, const json_t *answer, FILE *out);
/* Prints the "warnings" that any answer may have. */
void show_warnings(const json_t *answer, FILE *out);
void show_status(const struct given *given, const json_t *answer, FILE *out);

#endif
