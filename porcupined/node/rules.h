/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What sessions go by: a snapshot of the settings that a reload may change. A session keeps the one it began with; a loop gives new
 * sessions the newest.
 */
#ifndef PORCUPINED_NODE_RULES_H
#define PORCUPINED_NODE_RULES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "porcupined/mail/queue/limit.h"
#include "porcupined/protocol/imap/imap.h"
#include "porcupined/node/directory_config.h"
#include "porcupined/node/milters.h"
#include "porcupined/node/oauth_settings.h"
#include "porcupined/node/problem_rules.h"
#include "porcupined/node/route.h"
#include "porcupined/node/settings.h"
#include "porcupined/node/verify_rules.h"
#include "porcupined/protocol/managesieve/managesieve.h"
#include "porcupined/protocol/pop3/pop3.h"
#include "porcupined/protocol/smtp/smtp.h"
#include "porcupined/mail/value/types.h"
#include "tools/lib/keel/networks.h"

struct tls;

struct search_rules {
	uint64_t index_size, index_above;
	uint64_t disk_spare; /* free bytes below which the store or the kept mail would be affected */
};

struct rules {
	_Atomic unsigned references;
	struct node_settings
		settings; /* a front has only those with NODE_SETTING_FRONT; the other fields derive from them */
	char hostname[256];
	char login_domain[256];       /* of login names that have none */
	char origin[256];             /* the domain of addresses that have none */
	char postmaster[320];         /* canonical, or "" */
	char own_postmaster[320];     /* of a local domain, for when the other is nobody; "" = none */
	bool postmaster_pending;      /* own_postmaster is not known yet */
	char sieve_site_account[320]; /* canonical, or "" */
	char report_account[64];
	char unsubscribe_url[NODE_URL_MAX + 1];
	struct smtp_config smtp, lmtp, submission, sendmail;
	struct keel_networks relay_networks;
	struct keel_networks dkim_networks;
	struct keel_buffer dkim_users; /* uid_t */
	struct pop3_config pop3;
	struct managesieve_config managesieve; /* without the limits of Sieve */
	struct imap_config imap;
	struct store_mailbox_names default_mailboxes;
	struct tls *tls; /* NULL = none; a reference */
	struct keel_networks trusted, proxies, nat64;
	struct keel_networks web_proxies;         /* may name the client of an HTTP connection, by a PROXY header */
	struct keel_networks http_proxies;        /* those of them that write the requests, and so may add fields */
	uint64_t retention_trash, retention_junk; /* seconds; 0 = off */
	struct queue_limit sending_limit;
	enum own_password own_password;
	enum second_factor second_factor;
	json_t *stored;      /* the cluster's settings, for domain_limit_find(); may be NULL */
	bool postmaster_set; /* by the setting */
	unsigned auth_cost;
	char password_url[2048];
	char webmail_host[256]; /* as DNS has it, or "" */
	char webmail_directory[NODE_WEBMAIL_DIRECTORY_MAX + 1];
	uint64_t undelete_seconds; /* fits 32 bits */
	uint64_t history_seconds;  /* 0: off */
	uint64_t scrub_seconds;    /* 0: off */
	struct search_rules search;
	struct verify_rules verify;
	struct problem_rules problems;
	struct oauth_rules oauth;
	struct routes routes;
	struct directory_config directory;
	struct rules_queue {
		char smarthost_user[320], smarthost_password[512]; /* "" = nobody logs in */
		enum queue_tls tls;
		bool dane, mta_sts, tls_required_header;
		struct keel_buffer tls_exceptions; /* of queue_exception_parse(), each with a NUL */
		unsigned port, connections, connections_per_domain;
		unsigned timeout;
		char *held_domains; /* see mail/queue/domains.h */
		uint64_t retry_first, retry_most, warn_after, give_up_after, claim_timeout;
	} queue; /* see the settings */
	struct rules_milter {
		struct milters inbound, submission;
		bool accepts_on_failure;
		uint64_t connect_timeout, command_timeout, message_timeout; /* seconds */
	} milter;
	struct rules_training {
		char controller[sizeof(((struct milter_socket *)NULL)->text)]; /* "" = off */
		char password[512];                                            /* "" = none */
	} training;
};

/* message_size: the most a session takes, whatever the settings say. tls: a reference that is taken over on success, or NULL. 0 or -errno. */
int rules_new(const struct node_settings *settings, uint64_t message_size, struct tls *tls, struct rules **out);
/* Whether the address stands for many clients of the HTTP ports. */
bool rules_is_proxy(const struct rules *rules, const struct in6_addr *address);
/* Canonicalizes an address, or a name in auth.default_domain. Returns 0, or -errno with "" in 'out'. */
int rules_login_name(const struct rules *rules, const char *name, bool keep_detail, char out[STORE_ADDRESS_MAX]);
struct rules *rules_get(struct rules *rules);
/* *rules is NULL afterwards. */
void rules_put(struct rules **rules);

#endif
