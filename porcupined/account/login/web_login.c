// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/web_login.h"

#include <errno.h>

#include "porcupined/account/login/login.h"
#include "porcupined/account/login/login_recorder.h"
#include "porcupined/account/login/token_user.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/trace/event.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define WHY_GUESS "login_failed" /* the filter for fail2ban matches it */

static const struct login_kind console_kind = { .name = "console" }, portal_kind = { .name = "portal" };

struct web_login {
	struct login_client client;
	struct login login;
	struct keel_sasl credentials;
	struct keel_post post;
	struct loop_wait wait;
	struct keel_completion completion;
	int result;
};

void web_client_init(struct login_client *client, struct node *node, bool is_portal, const struct sockaddr *address)
{
	*client = (struct login_client){ .kind = is_portal ? &portal_kind : &console_kind,
					 .loop = node->loops[0],
					 .rules = rules_get(node->rules),
					 .secure = true };
	login_client_identify(client, address, true);
	/* A proxy that names no client stands for all of them. */
	client->exempt |= rules_is_proxy(node->rules, &client->origin.address);
}

void web_client_exit(struct login_client *client)
{
	rules_put(&client->rules);
}

bool web_login_owns(const struct login_client *c)
{
	return c->kind == &console_kind || c->kind == &portal_kind;
}

static void web_login_release(struct keel_post *post)
{
	struct web_login *web = KEEL_CONTAINER_OF(post, struct web_login, post);

	keel_completion_end(&web->completion, web->result);
}

static void web_login_end(struct login_client *c, int result)
{
	struct web_login *web = KEEL_CONTAINER_OF(c, struct web_login, client);

	loop_wait_end(&web->wait);
	if (result)
		login_note(&web->login, c, result, result == -EACCES ? WHY_GUESS : "temporary_failure");
	web->result = c->dead ? -EAGAIN : result;
	/* The waiting thread frees the login, to which the callers of this function still refer. */
	web->post.run = web_login_release;
	keel_post_send(c->loop->box, &web->post);
}

/* The loop stops, and the login must start no further job. */
static void web_login_cancel(struct loop_wait *wait)
{
	loop_wait_end(wait);
	KEEL_CONTAINER_OF(wait, struct web_login, wait)->client.dead = true;
}

static void web_login_start(struct keel_post *post)
{
	struct web_login *web = KEEL_CONTAINER_OF(post, struct web_login, post);
	struct login_client *c = &web->client;
	int ret = -EAGAIN;

	if (!c->loop->draining) {
		loop_wait_begin(c->loop, &web->wait, web_login_cancel);
		ret = login_begin(&web->login, c, &web->credentials, web_login_end);
	}
	if (ret)
		web_login_end(c, ret);
}

int web_login_verify(const struct login_client *client, const char *name, const char *password,
		     struct store_account *account)
{
	struct web_login web = { .client = *client, .post.run = web_login_start };
	int ret;

	keel_sasl_set_password(&web.credentials, name, password);
	keel_completion_init(&web.completion);
	keel_post_send(web.client.loop->box, &web.post);
	ret = keel_completion_wait(&web.completion);
	if (ret)
		return ret;
	/* If these counted as wrong, the limits would also slow the mail client that has the same password. */
	if (web.login.is_app || web.login.has_identity) {
		web_login_note_refusal(client, web.login.user,
				       web.login.is_app ? "an application password" : "a master login", false);
		return -ENOKEY;
	}
	*account = web.login.account;
	return 0;
}

int web_login_find(const struct login_client *client, const struct oauth_check *check, struct store_account *account)
{
	struct token_user user = { client, check, account };
	const int ret = token_user_find(&user);

	if (ret == -ENOENT || ret == -EKEYREJECTED)
		web_login_note_refusal(client, check->user, user.why, false);
	return ret;
}

void web_login_note(const struct login_client *c, const struct store_account *account, bool by_token)
{
	keel_count(&node_metric.logins);
	login_recorder_note(account, c->kind->name, c->origin.text, by_token ? "token" : "password");
	keel_log(KEEL_LOG_INFO, "login", "protocol", c->kind->name, "client", c->origin.text, "user", account->address,
		 "tls", "yes", NULL);
}

void web_login_note_refusal(const struct login_client *c, const char *user, const char *why, bool is_guess)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };

	trace_login(c->loop->node->trace, &(struct trace_event){ .kind = "login-failed",
								 .protocol = c->kind->name,
								 .client = c->origin.text,
								 .account = user,
								 .reason = why });
	keel_log_limited(&limit, KEEL_LOG_NOTICE, "web login refused", "protocol", c->kind->name, "client",
			 c->origin.text, "user", user, "why", why, NULL);
	if (!is_guess)
		return;
	keel_count(&node_metric.logins_bad);
	keel_log(KEEL_LOG_INFO, "login failed", "protocol", c->kind->name, "client", c->origin.text, "user", user,
		 "tls", "yes", "why", WHY_GUESS, NULL);
}
