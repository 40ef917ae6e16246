// SPDX-License-Identifier: GPL-2.0-or-later
/* `setup`: a site's first steps. Each step keeps what exists, so a second run completes an interrupted one. */
#include <errno.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/node/command/refusal.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

struct setup {
	const struct global *global;
	json_t *request, *result;
	const char *domain, *address;
	json_t *answer; /* the latest */
	int status;     /* of the first request that did not reach the node */
	bool changed;
};

int setup_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	const char *given_domain = text_of(local, "domain"), *given_address = text_of(local, "address");
	const bool generates = !member_is_given(local, "password_file");
	json_auto_t *generation = json_pack("{s:b}", "generate", true);
	char domain[256], address[ADDRESS_MAX];

	if (strchr(given_domain, '@') || address_domain(given_domain, domain) || !strchr(domain, '.'))
		return usage_fail(error, "%s is not a domain, such as example.org", given_domain);
	if (address_parse(given_address, true, address))
		return usage_fail(error, "%s is not a mail address, such as anna@%s", given_address, domain);
	if (json_object_update_new(request, json_pack("{s:s, s:s, s:b}", "domain", domain, "address", address,
						      "generated", generates)))
		return -ENOMEM;
	return secret_set(request, "password", generates ? generation : local, error);
}

/* Takes over the members. Returns whether the node has agreed. */
static bool setup_ask(struct setup *setup, const char *verb, json_t *members)
{
	json_auto_t *request = members;

	json_decref(keel_take(setup->answer));
	json_object_set_new(request, "verb", json_string(verb));
	if (!setup->status)
		setup->status = ask_daemon(setup->global, request, &setup->answer);
	if (strcmp(verb, "reload") != 0)
		setup->changed |= json_is_true(json_object_get(setup->answer, "changed"));
	return json_is_true(json_object_get(setup->answer, "ok"));
}

static bool domain_ask(struct setup *setup, const char *verb, const char *domain)
{
	return setup_ask(setup, verb, json_pack("{s:s}", "domain", domain));
}

static bool host_check(struct setup *setup)
{
	const char *hostname;
	char domain[256];

	if (!setup_ask(setup, "reload", json_object()) || !setup_ask(setup, "site.show", json_object()))
		return false;
	json_object_update(setup->result, setup->answer);
	hostname = text_of(setup->result, "hostname");
	if (!address_domain(hostname, domain) && strchr(domain, '.'))
		return true;
	json_decref(setup->answer);
	setup->answer = refusal_new(-EINVAL, NULL, "%s is not a full host name: add --hostname=mail.%s", hostname,
				    setup->domain);
	return false;
}

/* A mistyped address must change nothing. */
static bool address_check(struct setup *setup)
{
	const char *domain = strrchr(setup->address, '@') + 1;

	if (!strcmp(domain, setup->domain))
		return true;
	return domain_ask(setup, "domain.dns", domain);
}

static bool domain_create(struct setup *setup, const char *domain)
{
	if (domain_ask(setup, "domain.dns", domain))
		return true;
	json_array_append_new(json_object_get(setup->result, "domains_added"), json_string(domain));
	return domain_ask(setup, "domain.add", domain);
}

/* Cron's mail goes to the host name, which may have been another at the first start. */
static bool domains_create(struct setup *setup)
{
	if (!domain_create(setup, setup->domain))
		return false;
	return domain_create(setup, text_of(setup->result, "hostname"));
}

/* The users of a domain that is already in use may be unrelated customers. A new one has at most its postmaster. */
static bool colleagues_enable(struct setup *setup)
{
	if (!setup_ask(setup, "user.list", json_pack("{s:s, s:i}", "domain", setup->domain, "limit", 2)))
		return false;
	/* A cluster refuses this until its upgrade is finished. The output then says that the switch is off. */
	if (json_array_size(json_object_get(setup->answer, "users")) < 2)
		domain_ask(setup, "colleagues.enable", setup->domain);
	if (!domain_ask(setup, "colleagues.show", setup->domain))
		return false;
	json_object_set(setup->result, "colleagues", json_object_get(setup->answer, "enabled"));
	return true;
}

/* The first key signs at once: receivers treat a signature without a record as none (RFC 6376 6.1). */
static bool key_create(struct setup *setup)
{
	bool missing;

	if (!setup_ask(setup, "domain.dkim", json_pack("{s:s, s:b}", "domain", setup->domain, "status", true)))
		return false;
	missing = !json_array_size(json_object_get(setup->answer, "keys"));
	json_object_set_new(setup->result, "key_created", json_boolean(missing));
	if (!missing)
		return true;
	return setup_ask(setup, "domain.dkim", json_pack("{s:s, s:b}", "domain", setup->domain, "force", true));
}

static bool report_account_create(struct setup *setup)
{
	if (!domain_ask(setup, "domain.dns", setup->domain))
		return false;
	if (!json_is_true(json_object_get(setup->answer, "report_account_missing")))
		return true;
	/* An administrator with that address gets a password below. */
	if (!strcmp(text_of(setup->answer, "report_account"), setup->address))
		return true;
	return setup_ask(setup, "user.add",
			 json_pack("{s:s, s:b}", "address", text_of(setup->answer, "report_account"), "no_login",
				   true));
}

static bool records_fetch(struct setup *setup)
{
	if (!domain_ask(setup, "domain.dns", setup->domain))
		return false;
	json_object_update(setup->result, setup->answer);
	return true;
}

static bool account_create(struct setup *setup)
{
	json_t *password = json_object_get(setup->request, "password");
	const bool exists = setup_ask(setup, "user.show", json_pack("{s:s}", "address", setup->address));
	const bool has_login = json_is_true(json_object_get(setup->answer, "login"));
	/* A postmaster begins without a password. Another account lacks one on purpose. */
	const bool needs_password = !exists || (!has_login && !strncmp(setup->address, "postmaster@", 11));

	json_object_set_new(setup->result, "password_set", json_boolean(needs_password));
	if (!needs_password)
		return true;
	if (!setup_ask(setup, exists ? "user.passwd" : "user.add",
		       json_pack("{s:s, s:O}", "address", setup->address, "password", password)))
		return false;
	if (json_is_true(json_object_get(setup->request, "generated")))
		json_object_set(setup->result, "password", password);
	return true;
}

static bool role_grant(struct setup *setup)
{
	return setup_ask(setup, "role.set",
			 json_pack("{s:s, s:s}", "address", setup->address, "role", "administrator"));
}

static bool contacts_list(struct setup *setup)
{
	json_object_set_new(setup->result, "contacts_forwarded",
			    json_pack("[s+, s+, s+]", "postmaster@", setup->domain, "abuse@", setup->domain,
				      "postmaster@", text_of(setup->result, "hostname")));
	return true;
}

static bool junk_filter_fetch(struct setup *setup)
{
	/* The setup is complete, and a failure here must not hide a generated password. */
	if (setup_ask(setup, "status", json_object()))
		json_object_set(setup->result, "junk_filter", json_object_get(setup->answer, "junk_filter"));
	return true;
}

int setup_run(const struct global *global, json_t *request, json_t **answer)
{
	static bool (*const steps[])(struct setup * setup) = {
		host_check, address_check,         domains_create,    colleagues_enable,
		key_create, report_account_create, records_fetch,     account_create,
		role_grant, contacts_list,         junk_filter_fetch,
	};
	const char *address = text_of(request, "address");
	json_auto_t *result = json_pack("{s:s, s:[]}", "address", address, "domains_added");
	struct setup setup = { global, request, result, text_of(request, "domain"), address };

	for (size_t i = 0; i < KEEL_COUNT(steps); i++) {
		if (!steps[i](&setup)) {
			*answer = setup.answer;
			return setup.status;
		}
	}
	json_decref(setup.answer);
	json_object_set_new(result, "changed", json_boolean(setup.changed));
	*answer = json_incref(result);
	return 0;
}

static void addresses_show(json_t *answer, FILE *out)
{
	const json_int_t port = json_integer_value(json_object_get(answer, "console_loopback_port"));
	const char *console = text_of(answer, "console");

	fprintf(out, "Console:        %s\n", *console ? console : "off; set dashboard.listen");
	if (port)
		fprintf(out, "                from another machine, first: ssh -L %lld:localhost:%lld %s\n", port, port,
			text_of(answer, "hostname"));
	if (*text_of(answer, "portal"))
		fprintf(out, "Users' pages:   %s\n", text_of(answer, "portal"));
}

int setup_show(json_t *answer, FILE *out)
{
	const char *domain = text_of(answer, "domain"), *address = text_of(answer, "address");

	fputs("; Publish these records in DNS\n", out);
	show_records(answer, out);
	fputc('\n', out);
	names_show(json_object_get(answer, "domains_added"), "Domains added:  ", "", out);
	fprintf(out, "DKIM key:       %s\n",
		json_is_true(json_object_get(answer, "key_created")) ? "created" : "unchanged");
	if (*text_of(answer, "report_account"))
		fprintf(out, "Reports:        %s; porcupinectl domain reports %s reads them\n",
			text_of(answer, "report_account"), domain);
	fprintf(out, "Administrator:  %s\n", address);
	names_show(json_object_get(answer, "contacts_forwarded"), "Also receives:  ", " (without another reader)", out);
	if (*text_of(answer, "password"))
		fprintf(out, "Password:       %s\n", text_of(answer, "password"));
	else if (!json_is_true(json_object_get(answer, "password_set")))
		fprintf(out, "Password:       unchanged; porcupinectl user passwd %s sets one\n", address);
	addresses_show(answer, out);
	if (json_is_true(json_object_get(answer, "colleagues")))
		fprintf(out, "Address book:   on, so users see each other; porcupinectl colleagues disable %s\n",
			domain);
	else
		fprintf(out, "Address book:   off; porcupinectl colleagues enable %s lets users see each other\n",
			domain);
	if (json_object_get(answer, "junk_filter"))
		fprintf(out, "Junk filter:    %s\n", text_of(json_object_get(answer, "junk_filter"), "summary"));
	fprintf(out,
		"\nOnce the records are published, get certificates and check the result:\n"
		"  porcupinectl acme enable letsencrypt --accept-terms\n  porcupinectl domain check %s\n",
		domain);
	fputs("\nA block list stops more spam from the first day. Read its terms of use first, since\n"
	      "many are free only for small, non-commercial sites with a resolver of their own:\n"
	      "  porcupinectl cluster set junk.block_lists zen.spamhaus.org\n",
	      out);
	return 0;
}
