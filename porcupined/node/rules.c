// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/rules.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/node/retention_settings.h"
#include "porcupined/node/site/site.h"
#include "porcupined/node/tls.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/secret.h"
#include "tools/lib/keel/text.h"
#include "porcupined/node/queue_settings.h"

/* The first line of the file. */
static int read_password(const char *path, char *out, size_t room)
{
	KEEL_CLEANUP(keel_secret_free) struct keel_buffer file = { 0 };
	int ret = keel_secret_read(path, &file);

	if (!ret)
		ret = keel_text_normalize(&file, NULL, NULL);
	if (ret || !file.len)
		return ret ? ret : -ENODATA;
	snprintf(out, room, "%.*s", (int)strcspn((const char *)file.data, "\n"), (const char *)file.data);
	return 0;
}

static int take_dkim(const struct node_settings *s, struct rules *r)
{
	uid_t uid;

	for (size_t i = 0; s->dkim_users && s->dkim_users[i]; i++)
		if (node_settings_uid(s->dkim_users[i], &uid) && keel_buffer_append(&r->dkim_users, &uid, sizeof(uid)))
			return -ENOMEM;
	return keel_networks_parse(s->dkim_networks, &r->dkim_networks, NULL, NULL);
}

static int take_queue(const struct node_settings *s, struct rules_queue *q)
{
	int ret = 0;

	*q = (struct rules_queue){
		.tls = (enum queue_tls)s->queue_tls,
		.dane = s->queue_dane,
		.mta_sts = s->queue_mta_sts,
		.tls_required_header = s->queue_tls_required_header,
		.port = (unsigned)s->queue_port,
		.connections = (unsigned)s->queue_connections,
		.connections_per_domain = (unsigned)s->queue_connections_per_domain,
		.timeout = (unsigned)s->queue_timeout,
		.retry_first = s->queue_retry_first,
		.retry_most = s->queue_retry_most,
		.warn_after = s->queue_warn_after,
		.give_up_after = s->queue_give_up_after,
		.claim_timeout = s->queue_claim_timeout,
		.held_domains = strdup(s->queue_held_domains),
	};
	if (!q->held_domains)
		return -ENOMEM;
	for (size_t i = 0; s->queue_tls_exceptions && s->queue_tls_exceptions[i]; i++) {
		char domain[QUEUE_EXCEPTION_SIZE];

		ret = queue_exception_parse(s->queue_tls_exceptions[i], domain);
		if (!ret)
			ret = keel_buffer_append(&q->tls_exceptions, domain, strlen(domain) + 1);
		if (ret)
			return ret;
	}
	if (!*s->smarthost_user)
		return 0;
	snprintf(q->smarthost_user, sizeof(q->smarthost_user), "%s", s->smarthost_user);
	ret = read_password(s->smarthost_password_file, q->smarthost_password, sizeof(q->smarthost_password));
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot read queue.smarthost_password_file", "path",
			 s->smarthost_password_file, "why", strerror(-ret), NULL);
	return ret;
}

static int milter_rules_fill(const struct node_settings *s, struct rules_milter *m)
{
	m->accepts_on_failure = s->milter_on_failure == MILTER_FAILURE_ACCEPT;
	m->connect_timeout = s->milter_connect_timeout;
	m->command_timeout = s->milter_command_timeout;
	m->message_timeout = s->milter_message_timeout;
	return milters_parse(s->milter_inbound, &m->inbound, NULL, NULL)
		       ?: milters_parse(s->milter_submission, &m->submission, NULL, NULL);
}

static int training_rules_fill(const struct node_settings *s, struct rules_training *training)
{
	const char *path = s->milter_rspamd_password_file;
	const int ret = *path ? read_password(path, training->password, sizeof(training->password)) : 0;

	snprintf(training->controller, sizeof(training->controller), "%s", s->milter_rspamd_controller);
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot read milter.rspamd_password_file", "path", path, "why", strerror(-ret),
			 NULL);
	return ret;
}

static int web_proxies_parse(const struct node_settings *settings, struct keel_networks *out)
{
	char *const *const lists[] = { settings->proxy_web_networks,
				       settings->proxy_web ? settings->proxy_networks : NULL };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer texts = { 0 };

	for (size_t i = 0; i < KEEL_COUNT(lists); i++)
		for (char *const *text = lists[i]; text && *text; text++)
			keel_buffer_append(&texts, (const void *)text, sizeof(*text));
	if (keel_buffer_append(&texts, (const void *)&(char *){ NULL }, sizeof(char *)))
		return texts.failed;
	return keel_networks_parse((char *const *)(void *)texts.data, out, "proxy.web_networks", NULL);
}

bool rules_is_proxy(const struct rules *rules, const struct in6_addr *address)
{
	return keel_networks_contain(&rules->proxies, address) || keel_networks_contain(&rules->web_proxies, address);
}

int rules_login_name(const struct rules *rules, const char *name, bool keep_detail, char out[STORE_ADDRESS_MAX])
{
	int ret;

	if (strchr(name, '@'))
		ret = address_parse(name, keep_detail, out);
	else
		ret = address_canonical(name, rules->login_domain, keep_detail, out);
	if (ret)
		out[0] = '\0';
	return ret;
}

/* Any thread may free the rules, and Jansson's reference counts do not order that after another thread's reads. */
static int stored_copy(const struct node_settings *settings, struct rules *rules)
{
	if (!settings->stored)
		return 0;
	rules->stored = json_deep_copy(settings->stored);
	return rules->stored ? 0 : -ENOMEM;
}

int rules_new(const struct node_settings *s, uint64_t message_size, struct tls *tls, struct rules **out)
{
	struct rules *r = calloc(1, sizeof(*r));
	int ret;

	if (!r)
		return -ENOMEM;
	if (*s->hostname)
		snprintf(r->hostname, sizeof(r->hostname), "%s", s->hostname);
	else if (gethostname(r->hostname, sizeof(r->hostname) - 1) || !r->hostname[0])
		strcpy(r->hostname, "localhost");
	if (address_domain(s->origin, r->origin))
		strcpy(r->origin, r->hostname);
	ret = keel_settings_copy(&node_settings_table, &r->settings, s);
	if (!ret && *s->postmaster)
		ret = address_parse(s->postmaster, false, r->postmaster);
	if (!ret && *s->sieve_site_account)
		ret = address_parse(s->sieve_site_account, false, r->sieve_site_account);
	if (!ret)
		ret = take_queue(s, &r->queue);
	if (!ret)
		ret = stored_copy(s, r);
	if (!ret)
		ret = routes_init(&r->routes, s->stored);
	if (!ret)
		ret = milter_rules_fill(s, &r->milter);
	if (!ret)
		ret = training_rules_fill(s, &r->training);
	if (!ret)
		ret = keel_networks_parse(s->relay_networks, &r->relay_networks, "smtp.relay_networks", NULL);
	if (!ret)
		ret = take_dkim(s, r);
	if (!ret)
		ret = verify_rules_init(&r->verify, s, NULL);
	if (!ret)
		ret = problem_rules_init(&r->problems, s, NULL);
	if (!ret)
		ret = web_proxies_parse(s, &r->web_proxies);
	if (!ret)
		ret = keel_networks_parse(s->proxy_web_networks, &r->http_proxies, "proxy.web_networks", NULL);
	if (!ret)
		ret = oauth_rules_init(&r->oauth, &s->oauth);
	if (!ret)
		ret = keel_networks_parse(s->trusted_networks, &r->trusted, NULL, NULL);
	if (!ret)
		ret = keel_networks_parse(s->proxy_networks, &r->proxies, NULL, NULL);
	if (!ret)
		ret = keel_networks_parse(s->nat64_prefixes, &r->nat64, NULL, NULL);
	r->references = 1;
	if (ret) {
		rules_put(&r);
		return ret;
	}
	snprintf(r->login_domain, sizeof(r->login_domain), "%s", *s->default_domain ? s->default_domain : r->hostname);
	snprintf(r->unsubscribe_url, sizeof(r->unsubscribe_url), "%s", s->unsubscribe_url);
	r->smtp = (struct smtp_config){
		.protocol = SMTP_PROTOCOL_SMTP,
		.hostname = r->hostname,
		.starttls = tls != NULL,
		.message_size = message_size,
		.recipients = (unsigned)s->recipients,
		.messages = (unsigned)s->messages,
		.commands = (unsigned)s->commands,
		.errors = (unsigned)s->errors,
		.text_line = s->text_line,
		.require_crlf = s->require_crlf,
	};
	r->lmtp = r->smtp;
	r->lmtp.protocol = SMTP_PROTOCOL_LMTP;
	r->submission = r->smtp;
	r->submission.submission = true;
	r->submission.logins = (unsigned)s->logins;
	r->sendmail = r->smtp;
	/* porcupine-sendmail completes the addresses of a header with the name in the greeting. */
	r->sendmail.hostname = r->origin;
	r->sendmail.starttls = r->sendmail.require_crlf = false;
	r->sendmail.dsn = r->submission.dsn = true;
	r->smtp.dsn = s->smtp_dsn;
	snprintf(r->report_account, sizeof(r->report_account), "%s", s->report_account);
	r->pop3 = (struct pop3_config){
		.hostname = r->hostname,
		.stls = tls != NULL,
		.errors = (unsigned)s->errors,
		.logins = (unsigned)s->logins,
	};
	r->managesieve = (struct managesieve_config){
		.starttls = tls != NULL,
		.errors = (unsigned)s->errors,
		.logins = (unsigned)s->logins,
	};
	r->imap = (struct imap_config){
		.hostname = r->hostname,
		.starttls = tls != NULL,
		.errors = (unsigned)s->errors,
		.logins = (unsigned)s->logins,
		.message_size = message_size,
		.compress = s->imap_compress,
		.acl = s->imap_acl,
		.searches_loosely = s->search_ignore_accents,
	};
	r->imap.token_challenge = r->pop3.token_challenge = r->oauth.challenge;
	r->submission.token_challenge = r->managesieve.token_challenge = r->oauth.challenge;
	for (char *const *name = s->imap_default_mailboxes; name && *name; name++)
		strcpy(r->default_mailboxes.name[r->default_mailboxes.n++], *name);
	directory_config_fill(&r->directory, s);
	r->tls = tls;
	retention_settings_parse(s->retention_trash, &r->retention_trash);
	retention_settings_parse(s->retention_junk, &r->retention_junk);
	retention_settings_parse(s->undelete_period, &r->undelete_seconds);
	retention_settings_parse(s->scrub_period, &r->scrub_seconds);
	retention_settings_parse(s->history_period, &r->history_seconds);
	r->search = (struct search_rules){ s->search_index_size, s->search_index_above,
					   s->store_reserve + 4 * s->store_segment_size };
	r->sending_limit = (struct queue_limit){ { s->outside_recipients_per_hour, s->outside_recipients_per_day } };
	r->own_password = (enum own_password)s->own_password;
	r->second_factor = (enum second_factor)s->second_factor;
	r->postmaster_set = *s->postmaster;
	r->auth_cost = (unsigned)s->auth_cost;
	snprintf(r->password_url, sizeof(r->password_url), "%s", s->password_url);
	site_host_normalize(s->webmail_host, r->webmail_host);
	snprintf(r->webmail_directory, sizeof(r->webmail_directory), "%s", s->webmail_directory);
	*out = r;
	return 0;
}

struct rules *rules_get(struct rules *rules)
{
	atomic_fetch_add_explicit(&rules->references, 1, memory_order_relaxed);
	return rules;
}

void rules_put(struct rules **at)
{
	struct rules *r = keel_take(*at);

	if (!r || atomic_fetch_sub_explicit(&r->references, 1, memory_order_acq_rel) != 1)
		return;
	keel_settings_free(&node_settings_table, &r->settings);
	tls_free(&r->tls);
	oauth_rules_exit(&r->oauth);
	routes_exit(&r->routes);
	verify_rules_exit(&r->verify);
	problem_rules_exit(&r->problems);
	keel_networks_free(&r->web_proxies);
	keel_networks_free(&r->http_proxies);
	json_decref(r->stored);
	free(r->queue.held_domains);
	keel_networks_free(&r->relay_networks);
	keel_networks_free(&r->dkim_networks);
	keel_buffer_free(&r->dkim_users);
	keel_buffer_free(&r->queue.tls_exceptions);
	keel_networks_free(&r->trusted);
	keel_networks_free(&r->proxies);
	keel_networks_free(&r->nat64);
	free(r);
}
