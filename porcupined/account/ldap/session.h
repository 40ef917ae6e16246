/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One connection to one server, for one thread at a time. Calls block, and set 'error' when they return -EAGAIN. */
#ifndef PORCUPINED_ACCOUNT_LDAP_SESSION_H
#define PORCUPINED_ACCOUNT_LDAP_SESSION_H

#include <ldap.h>

#include "porcupined/account/ldap/deadline.h"
#include "porcupined/account/ldap/directory.h"

#define SESSION_ERROR_SIZE 640

struct session {
	struct directory_config config;
	uint64_t generation; /* of config */
	size_t server;
	struct deadline_watch *watch;

	LDAP *ldap;
	int fd; /* a duplicate of libldap's, which closes its own at any failure */
	struct deadline deadline;
	bool may_search; /* the last bind was that of directory.bind_dn */
	bool is_broken;  /* the server has failed, not just one request */
	bool timed_out;
	unsigned page_halvings; /* the server has refused larger pages */
	char error[SESSION_ERROR_SIZE];

	struct session *next; /* while idle */
	uint64_t idle_since;
};

struct session_search {
	const char *base;
	int scope;
	const char *filter;
	const char *const *attributes; /* NULL-terminated */
	int limit;                     /* entries, of which more may exist; 0 reads all, in pages */
	/* A nonzero result ends the search, which returns it. */
	int (*visit)(struct session *session, LDAPMessage *message, void *arg);
	void *arg;
	/* Optional: the same for the URL of a branch that another server has. */
	int (*refer)(const char *url, void *arg);
};

/* session.c. Before the first session, with one thread using libldap. */
void session_library_init(void);
/* Connects with verified TLS. The caller has set the first four fields, and zeroed the others. */
int session_open(struct session *session);
void session_free(struct session **session);
/* Returns -EACCES if the server refuses the password. */
int session_bind(struct session *session, const char *dn, const char *password);
int session_search(struct session *session, const struct session_search *search);
/* Sets 'error', and returns -EAGAIN. */
int session_fail(struct session *session, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* client.c */
enum session_urgency {
	SESSION_LOGIN,   /* one caller at a time waits for a server that is down */
	SESSION_PATIENT, /* tries every server */
};

/* Calls work() with a session of one server after the other, until the result is not -EAGAIN. */
int session_run(struct directory *directory, enum session_urgency urgency,
		int (*work)(struct session *session, void *arg), void *arg, struct keel_buffer *error);

/* entry.c */
/* Fills *out with texts in the arena, and fetches the remaining ranges of a large group's members. */
int entry_read(struct session *session, LDAPMessage *message, struct keel_arena *arena, struct directory_entry *out);
/* Copies a value without the spaces around it, or a placeholder if it is not text. Returns NULL if memory is short. */
char *entry_text_copy(struct keel_arena *arena, const char *value, size_t len);
/* Appends bytes as the value of a search filter (RFC 4515 3). */
void entry_escape(struct keel_buffer *out, const void *value, size_t len);

/* lock.c */

#define LOCK_ATTRIBUTES \
	"pwdAccountLockedTime", "pwdEndTime", "accountExpires", "userAccountControl", "nsAccountLock", "krbPrincipalExpiration"

/* Returns a static text if that value of that attribute bars every login at the time now; else NULL. Pure. */
const char *lock_describe(const char *attribute, const char *value, time_t now);

#endif
