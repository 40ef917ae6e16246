/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of subcommands: options and operands become a request, the answer becomes text. */
#ifndef PORCUPINECTL_COMMAND_H
#define PORCUPINECTL_COMMAND_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "tools/lib/keel/files.h"
#include "tools/lib/keel/subcommand.h"

#define DEFAULT_SOCKET "/run/porcupine/control"

/* The options before the subcommand, and its row. */
struct global {
	const char *socket;
	const char *store;
	bool json;
	const struct command *command;
};

/* The options after it, in the order of the command's rows. */
struct given {
	bool json;
	union {
		bool flag;
		const char *text;
		const char **texts;
	} options[KEEL_SUBCOMMAND_ROWS];
};

/* Sets the member from an option's or operand's text, which is NULL for a flag. Returns 0, or -errno with error. */
typedef int argument_read_fn(json_t *request, const char *member, const char *text, struct keel_buffer *error);
/* Completes the request. 'local' has the arguments that the verb does not take. Returns 0, or -errno with error. */
typedef int command_prepare_fn(json_t *request, json_t *local, struct keel_buffer *error);
/* Sends several requests in place of the one. Returns as ask_daemon(). */
typedef int command_perform_fn(const struct global *global, json_t *request, json_t **answer);
/* Prints a good answer, and returns the exit status. */
typedef int command_show_fn(json_t *answer, FILE *out);

#include "commands/client_functions.h"

struct argument {
	const char *member;
	argument_read_fn *read;
	bool is_local;
};

/* The rows are generated from porcupined/commands. */
struct command {
	struct keel_subcommand sub;
	const char *verb;                 /* NULL: perform(), or else prepare(), produces the answer */
	const struct argument *arguments; /* the options, then the operands */
	size_t n_arguments;
	const char *defaults;        /* the request's initial members, in JSON */
	command_prepare_fn *prepare; /* this and the next three may be NULL */
	command_perform_fn *perform;
	command_show_fn *show;
	const char *pages; /* the answer's member whose rows come in pages */
	bool awaits;       /* until the node serves as a member of a cluster; show() then gets the cluster's status */
	bool has_files;    /* see struct delegate */
	enum keel_files_mode files_mode;
	const char *const *file_names;
};

extern const struct keel_subcommands commands; /* of struct command */

/* main.c */
/* Returns 0 with the node's answer, which may be a refusal; or an exit status, after a message. */
int ask_daemon(const struct global *global, json_t *request, json_t **answer);

/* request.c */
/* Reads the options and the NULL-terminated operands into request and local. Returns 0, or -errno with error. */
int request_build(const struct command *command, const struct given *given, char **operands, json_t *request,
		  json_t *local, struct keel_buffer *error);
/* Appends the cause, and returns -EINVAL. */
int usage_fail(struct keel_buffer *error, const char *format, ...) __attribute__((format(printf, 2, 3)));
int calendar_transfer_show(json_t *answer, FILE *out);
bool member_is_given(const json_t *object, const char *name);
/* A text member, or NULL. */
const char *member_text(const json_t *object, const char *name);

/* show.c */
/* A text member of an object, or "". */
const char *text_of(json_t *object, const char *name);
int show_users(json_t *answer, FILE *out);
void scrub_show_node(json_t *scrub, const char *label, FILE *out);
void scrub_show_cluster(json_t *status, FILE *out);
int show_restore(json_t *answer, FILE *out);

/* reset_links.c */
/* Writes the answer's "links", if it has any, to their file, and replaces them with their number. Returns an exit status. */
int reset_links_save(json_t *answer, FILE *out);

/* hostname.c */
/* A new host name in the node's settings file. Initialize 'global'. */
struct hostname_change {
	const struct global *global;
	int status;   /* of ask_daemon() */
	bool is_kept; /* set by the caller once its command has succeeded */
	bool is_written;
	struct keel_buffer original;
};
/* Returns true if the node has that name. Otherwise 'status' is set, or *answer is a refusal. */
bool hostname_change_apply(struct hostname_change *change, const char *name, json_t **answer);
/* Restores the file, unless the change is kept. */
void hostname_change_exit(struct hostname_change *change);

/* join.c */
/* Returns true, after a message, if the cluster's status shows that this node lacks the space to complete its join. */
bool join_lacks_space(json_t *status);

/* recover.c */
/* Names the remedies if the cluster's status lacks a majority. */
void recover_advise(json_t *status, FILE *out);

/* person.c */
/* Prints a line for each of the answer's "references" to standard error, so that scripts read what they did before. */
void references_show(json_t *answer);

/* forward.c */
void forward_show_route(json_t *route, FILE *out);

/* undelete.c */
/* Prints how to undo the removal of an account. Returns false if the account is not kept. */
bool undelete_advise(json_t *answer);

/* input.c */
/* Appends a file, or for "-" standard input. Returns 0 or -errno; -EFBIG above max bytes. */
int input_read(const char *path, size_t max, struct keel_buffer *text);

struct input {
	const char *path;
	const char *encoding; /* of --encoding; may be NULL */
	const char *noun;     /* such as "a script" */
	size_t max;           /* bytes */
	bool keeps_line_ends; /* and the byte order mark */
};
/* Reads a text file as UTF-8 with LF. Returns 0, or -errno with error; -EBADMSG if the file is not text. */
int input_text_read(const struct input *input, struct keel_buffer *text, struct keel_buffer *error);

/* script.c. The same for a Sieve script, with the encoding that 'local' names. */
int script_file_read(const char *path, const json_t *local, struct keel_buffer *text, struct keel_buffer *error);

/* cluster.c */
/* The length of the longest text under that key, or of the heading. */
int column_width(json_t *rows, const char *key, const char *heading);
/* Prints the lines of a cluster status about an upgrade that is not finished. */
void upgrade_show_pending(json_t *status, FILE *out);
/*
 * Judges a cluster status: 1 if the node is a full member, 0 if it is on its way, -1 if it will not get there.
 * With expect_takeover, a node is also on its way before it begins to copy in place of a dead one.
 */
int cluster_progress(json_t *status, bool expect_takeover);

/* stuck.c */
void stuck_show(json_t *status, FILE *out);

/* problems.c */
/* Prints a line for each trial of a channel. Returns 1 if one has failed, or all are off. */
int trials_show(json_t *trials, FILE *out);

/* settings.c */
void settings_show_warnings(json_t *answer, FILE *out);
/* Prints an array of names as a line between two texts, unless it is empty. */
void names_show(json_t *names, const char *before, const char *after, FILE *out);

/* delegate.c: the process that performs a verb's file operations with the caller's credentials. */
struct delegate {
	const char *path; /* borrowed from the request */
	enum keel_files_mode mode;
	const char *const *names;
	pid_t pid;
};
/* Returns true if the command has a path. */
bool delegate_init(struct delegate *delegate, const struct command *command, json_t *request);
/* Starts the process on a channel, which stays the caller's. arg is the delegate. Returns 0 or -errno. */
int delegate_start(int channel, void *arg);
/* Waits for the process, if there is one. */
void delegate_exit(struct delegate *delegate);

/* secret.c */
/* Sets the member to a secret: generated or from a file, as 'local' requests, or else typed. 0, or -errno with error. */
int secret_set(json_t *request, const char *member, const json_t *local, struct keel_buffer *error);

/* sieve_test.c. Appends a saved message with CRLF line ends. Returns 0, or -errno with error. */
int message_file_load(const char *path, struct keel_buffer *out, struct keel_buffer *error);

/* time.c */
#define DATE_SIZE 32
/* Reads a duration such as "90m" or "3d". */
bool duration_parse(const char *text, time_t *seconds);
/* A member in Unix seconds as a time in UTC; returns out. */
const char *time_of(json_t *object, const char *name, char out[DATE_SIZE]);

/* size.c: a size, "default" (0), or "0" or "unlimited" (MAIL_QUOTA_UNLIMITED). 0 or -EINVAL. */
int quota_parse(const char *text, uint64_t *out);
/* "4.6 MiB" or "512 B" into out, which is returned. */
const char *size_show(uint64_t octets, char out[24]);
/* The same for an account's quota; the result may also be a word. */
const char *quota_show(uint64_t quota, char out[24]);

#define EXIT_DAMAGE 4

#endif
