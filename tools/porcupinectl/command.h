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

/* The options before the subcommand. */
struct global {
	const char *socket;
	const char *store;
	bool json;
};

/* Every option of every subcommand; a subcommand's rows say which it takes. */
struct given {
	bool json;
	const char *password_file;
	bool generate;
	bool no_login;
	const char *hash;
	const char *quota;
	const char *per_hour, *per_day;
	const char *days;
	const char *name, *period;
	const char **ids;
	bool force;
	bool cancel;
	bool wait;
	bool discard;
	bool verify;
	bool purge, removed;
	const char *prefix;
	const char *since, *new_address;
	bool dry_run;
	bool adopt;
	bool activate;
	bool rotate, ed25519, status;
	bool read_only, send_as;
	const char *key_file, *selector, *retire;
	const char *format;
	const char *mailbox;
	const char *account;
	bool all, damaged, missing, lost;
	const char *domain;
	const char *scheme;
	const char *add;
	const char *uidl_format;
	const char *sender, *recipient;
	struct {
		const char *description, *post, *subscribe, *from, *rate, *role;
		const char **owners;
	} list;
	struct {
		bool sender, implicit_tls, unknown_users;
		const char *tls, *user, *family;
		const char **sources;
	} route;
	struct {
		const char *role;
		const char **domains;
	} access;
	struct {
		const char *subject, *text, *start, *end;
	} vacation;
	bool no_copy;
	struct {
		const char **forward, **share_with, **senders;
		const char *reply, *same_person, *accounts, *storage;
	} person;
	struct {
		bool accept_terms, new_account, no_rsa;
		const char *email, *ca_file, *eab_id, *eab_key_file;
		const char **names, **skip;
	} acme;
	uint64_t min_dead;
	uint64_t lifetime;
	uint64_t limit;
};

struct command {
	struct keel_subcommand sub;
	const char *verb; /* of the control socket; NULL: fill() produces the answer itself */
	/* Fills the request. 0 or -errno with error. NULL: operands are not looked at. */
	int (*fill)(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
	/* Prints a good answer; returns the exit status. NULL: prints nothing. */
	int (*show)(json_t *answer, FILE *out);
	bool offline; /* works with --store */
	bool awaits;  /* until the node serves as a member of a cluster; show() then gets the cluster's status */
	/* Replaces the verb, for a command of several requests. As ask_daemon(). */
	int (*run)(const struct global *global, json_t *request, json_t **answer);
};

extern const struct keel_subcommands commands; /* of struct command */

/* main.c */
/* Returns 0 with the node's answer, which may be a refusal; or an exit status, after a message. */
int ask_daemon(const struct global *global, json_t *request, json_t **answer);

/* setup.c */
int setup_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int setup_run(const struct global *global, json_t *request, json_t **answer);
int setup_show(json_t *answer, FILE *out);

/* domain_check.c */
int domain_check_show(json_t *answer, FILE *out);
/* domain_reports.c */
int domain_reports_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int domain_reports_show(json_t *answer, FILE *out);

/* request.c */
/* Sets the member "path" to an absolute path. Returns 0, or -errno with error. */
int set_path(json_t *request, const char *given, struct keel_buffer *error);
int fill_address(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_user_add(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_passwd(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_quota_set(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_domain(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_entries(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_compact(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_backup(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_user_import(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_transfer(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int fill_level(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);

/* show.c */
/* A text member of an object, or "". */
const char *text_of(json_t *object, const char *name);
int show_status(json_t *answer, FILE *out);
int show_reload(json_t *answer, FILE *out);
int show_users(json_t *answer, FILE *out);
int show_domains(json_t *answer, FILE *out);
int show_totp(json_t *answer, FILE *out);
int show_masters(json_t *answer, FILE *out);
int show_records(json_t *answer, FILE *out);
int show_aliases(json_t *answer, FILE *out);
int show_added(json_t *answer, FILE *out);
int show_removed(json_t *answer, FILE *out);
int show_queue(json_t *answer, FILE *out);
int show_entry(json_t *answer, FILE *out);
int show_changed(json_t *answer, FILE *out);
int show_scrub(json_t *answer, FILE *out);
void scrub_show_node(json_t *scrub, const char *label, FILE *out);
void scrub_show_cluster(json_t *status, FILE *out);
int show_loss(json_t *answer, FILE *out);
int show_backup(json_t *answer, FILE *out);
int show_restore(json_t *answer, FILE *out);
int show_compact(json_t *answer, FILE *out);
int show_user_import(json_t *answer, FILE *out);
int show_transfer(json_t *answer, FILE *out);
int show_metrics(json_t *answer, FILE *out);
int show_level(json_t *answer, FILE *out);

/* role.c */
int role_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int role_show(json_t *answer, FILE *out);
int role_show_list(json_t *answer, FILE *out);
int api_token_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int api_token_show(json_t *answer, FILE *out);
int api_token_show_list(json_t *answer, FILE *out);

/* join.c */
/* Returns true, after a message, if the cluster's status shows that this node lacks the space to complete its join. */
bool join_lacks_space(json_t *status);

/* recover.c */
int recover_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int recover_show(json_t *answer, FILE *out);
int reconnect_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int reconnect_show(json_t *answer, FILE *out);
/* Names the remedies if the cluster's status lacks a majority. */
void recover_advise(json_t *status, FILE *out);

/* sieve_test.c */
int sieve_test_fill(const struct given *given, char **operands, int n, json_t *answer, struct keel_buffer *error);
int sieve_test_show(json_t *answer, FILE *out);

/* list.c */
int list_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int list_fill_members(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int list_fill_import(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int list_fill_held(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int list_fill_decide(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int list_show(json_t *answer, FILE *out);
int list_show_all(json_t *answer, FILE *out);
int list_show_members(json_t *answer, FILE *out);
int list_show_counts(json_t *answer, FILE *out);
int list_show_held(json_t *answer, FILE *out);

/* limit.c */
int limit_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int limit_show(json_t *answer, FILE *out);
int limit_fill_domain(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int limit_show_domain(json_t *answer, FILE *out);

/* app_password.c */
int app_password_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int app_password_show_added(json_t *answer, FILE *out);
int app_password_show_list(json_t *answer, FILE *out);
int login_show_list(json_t *answer, FILE *out);

/* preset.c */
int vacation_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int vacation_fill_off(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int forward_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int vacation_show(json_t *answer, FILE *out);
int forward_show(json_t *answer, FILE *out);

/* share.c */
int share_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int share_show(json_t *answer, FILE *out);
int share_show_removed(json_t *answer, FILE *out);

/* person.c */
int person_fill_show(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int person_fill_leave(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int person_show(json_t *answer, FILE *out);
int person_show_left(json_t *answer, FILE *out);
/* Prints a line for each of the answer's "references" to standard error, so that scripts read what they did before. */
void references_show(json_t *answer);
/* Sets an array from n texts, or for a negative n up to NULL; nothing for NULL. Returns 0, or -EINVAL with error. */
int operands_set(json_t *request, const char *name, const char *const *texts, int n, struct keel_buffer *error);

/* desk.c */
int search_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int name_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int reset_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int history_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int search_show(json_t *answer, FILE *out);
int reset_show(json_t *answer, FILE *out);
int history_show(json_t *answer, FILE *out);

/* group.c */
int group_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int group_fill_senders(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int group_run_show(const struct global *global, json_t *request, json_t **answer);
int group_show(json_t *answer, FILE *out);
int group_show_all(json_t *answer, FILE *out);

/* rename.c */
int rename_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int rename_show(json_t *answer, FILE *out);

/* undelete.c */
int undelete_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int undelete_fill_removal(const struct given *given, char **operands, int n, json_t *request,
			  struct keel_buffer *error);
int undelete_fill_users(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int undelete_fill_list(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int undelete_show_list(json_t *answer, FILE *out);
int undelete_show(json_t *answer, FILE *out);
int undelete_show_users(json_t *answer, FILE *out);
/* Prints how to undo the removal of an account. Returns false if the account is not kept. */
bool undelete_advise(json_t *answer);

/* acme.c */
int acme_fill_enable(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int acme_fill_renew(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int acme_show(json_t *answer, FILE *out);

/* directory.c */
int directory_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int directory_show_check(json_t *answer, FILE *out);
int directory_show_sync(json_t *answer, FILE *out);

/* grant.c */
int grant_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int grant_show(json_t *answer, FILE *out);

/* queue.c */
int queue_fill_list(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int queue_fill_change(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int queue_show_destinations(json_t *answer, FILE *out);
int queue_show_suspension(json_t *answer, FILE *out);

/* route.c */
int route_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int route_show_list(json_t *answer, FILE *out);

/* trace.c */
int trace_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int trace_show(json_t *answer, FILE *out);

/* dkim.c */
/* Sets a member to the text of a PEM file; noun names its content in an error. Returns 0, or -errno with error. */
int pem_set(json_t *request, const char *member, const char *noun, const char *path, struct keel_buffer *error);
int dkim_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int dkim_show(json_t *answer, FILE *out);

/* alias.c */
/* Appends a file, or for "-" standard input. Returns 0 or -errno; -EFBIG above max bytes. */
int input_read(const char *path, size_t max, struct keel_buffer *text);
int alias_fill_add(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int alias_fill_import(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int alias_show(json_t *answer, FILE *out);

/* script.c */
int script_fill_name(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int script_fill_put(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int script_fill_import(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int script_show(json_t *answer, FILE *out);
int script_show_warning(json_t *answer, FILE *out);
int script_show_list(json_t *answer, FILE *out);
int script_show_import(json_t *answer, FILE *out);

/* cluster.c */
/* Sets a text member. Returns 0, or -EINVAL with error. */
int operand_set(json_t *request, const char *name, const char *text, struct keel_buffer *error);
int cluster_fill_token(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int cluster_fill_revoke(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int cluster_fill_join(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int cluster_fill_remove(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int cluster_fill_drain(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int cluster_show_token(json_t *answer, FILE *out);
int cluster_show_tokens(json_t *answer, FILE *out);
int cluster_show_removal(json_t *answer, FILE *out);
int cluster_show_rotation(json_t *answer, FILE *out);
int cluster_show_status(json_t *answer, FILE *out);
/* The length of the longest text under that key, or of the heading. */
int column_width(json_t *rows, const char *key, const char *heading);
int upgrade_defaults_fill(const struct given *given, char **operands, int n, json_t *request,
			  struct keel_buffer *error);
int upgrade_defaults_show(json_t *answer, FILE *out);
int upgrade_show(json_t *answer, FILE *out);
/* Prints the lines of a cluster status about an upgrade that is not finished. */
void upgrade_show_pending(json_t *status, FILE *out);
/*
 * Judges a cluster status: 1 if the node is a full member, 0 if it is on its way, -1 if it will not get there.
 * With expect_takeover, a node is also on its way before it begins to copy in place of a dead one.
 */
int cluster_progress(json_t *status, bool expect_takeover);

/* restore.c */
int restore_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int restore_show(json_t *answer, FILE *out);
int restore_show_user_removed(json_t *answer, FILE *out);

/* jobs.c */
int jobs_show(json_t *answer, FILE *out);

/* problems.c */
int problems_show(json_t *answer, FILE *out);

/* stuck.c */
void stuck_show(json_t *status, FILE *out);

/* settings.c */
int settings_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error);
int settings_show(json_t *answer, FILE *out);
int settings_show_change(json_t *answer, FILE *out);
int settings_show_password(json_t *answer, FILE *out);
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
/* Returns true if the request's verb has a path. */
bool delegate_init(struct delegate *delegate, json_t *request);
/* Starts the process on a channel, which stays the caller's. arg is the delegate. Returns 0 or -errno. */
int delegate_start(int channel, void *arg);
/* Waits for the process, if there is one. */
void delegate_exit(struct delegate *delegate);

/* secret.c: the password that the options ask for: from a file, generated (then *made is true), typed twice on a terminal, or a line
 * of stdin. out holds PASSWORD_MAX octets. 0 or -errno with error. */
int secret_get(const struct given *given, char *out, bool *made, struct keel_buffer *error);

/* time.c */
#define DATE_SIZE 32
/* Reads a duration such as "90m" or "3d". */
bool duration_parse(const char *text, time_t *seconds);
/* Sets the member "lifetime" from --lifetime, if that is given. Returns 0, or -EINVAL with error. */
int lifetime_set(const struct given *given, json_t *request, struct keel_buffer *error);
/* A member in Unix seconds as a time in UTC; returns out. */
const char *time_of(json_t *object, const char *name, char out[DATE_SIZE]);

/* size.c: "1048576", "1M", "2G", "default" (0), or "0" or "unlimited" (MAIL_QUOTA_UNLIMITED). 0 or -EINVAL. */
int size_parse(const char *text, uint64_t *out);
/* "4.6 MiB" or "512 B" into out, which is returned. */
const char *size_show(uint64_t octets, char out[24]);
/* The same for an account's quota; the result may also be a word. */
const char *quota_show(uint64_t quota, char out[24]);

#define EXIT_DAMAGE 4

#endif
