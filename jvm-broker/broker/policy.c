// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/policy.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/change/named.h"

char *policy_join(char *const *list)
{
	struct keel_buffer text;

	keel_buffer_init(&text, 0);
	for (size_t i = 0; list && list[i]; i++) {
		keel_buffer_puts(&text, i ? "," : "");
		keel_buffer_puts(&text, list[i]);
	}
	if (!text.len)
		keel_buffer_putc(&text, '\0');
	return keel_buffer_text(&text) ? (char *)text.data : NULL;
}

static int64_t limit(uint64_t setting)
{
	return setting ? (int64_t)setting : REWRITE_UNLIMITED;
}

static int read_hook(const char *setting, const char *text, char **copy, struct rewrite_hook *hook,
		     struct keel_buffer *error)
{
	const int ret = named_hook(text, true, copy, hook);

	if (ret == -EINVAL)
		keel_buffer_printf(error, "%s: \"%s\" is not CLASS.METHOD", setting, text);
	return ret;
}

static void sum(struct policy *p, const struct broker_settings *s)
{
	struct keel_buffer text;

	keel_buffer_init(&text, 0);
	keel_buffer_printf(&text, "%s\n%s\n%s\n%s\n%s\n%d %d %d %d %d\n", p->package, s->entry_hook, s->exit_hook,
			   s->guard, p->calls, p->passes.meter, p->passes.certify, p->passes.failing,
			   p->passes.skip_allocations, broker_mode(s));
	keel_buffer_puts(&text, p->domain);
	digest_sha256(text.data, text.len, p->digest);
	keel_buffer_free(&text);
}

int policy_init(const struct broker_settings *s, struct policy *out, struct keel_buffer *error)
{
	struct policy p = { .limits = { limit(s->work), limit(s->octets), limit(s->threads), limit(s->resources) },
			    .passes = { .meter = s->work || s->octets || s->threads || s->resources,
					.skip_allocations = !s->octets,
					.certify = s->certify,
					.embed_certifier = true,
					.reserves = true,
					.failing = s->replace,
					.there = s->replace || broker_mode(s) == BROKER_MODE_ATTEST },
			    .calls = policy_join(s->guarded) };
	int ret = p.calls ? named_package(s->package, p.package) : -ENOMEM;

	if (ret == -EMSGSIZE)
		keel_buffer_puts(error, "runtime.package: the name is too long");
	ret = ret ?: read_hook("policy.entry_hook", s->entry_hook, &p.entry, &p.passes.hooks.entry, error);
	ret = ret ?: read_hook("policy.exit_hook", s->exit_hook, &p.exit, &p.passes.hooks.exit, error);
	if (p.calls && *p.calls)
		ret = ret ?: read_hook("policy.guard", s->guard, &p.guard, &p.passes.guards.hook, error);
	if (ret) {
		policy_free(&p);
		return ret;
	}
	p.passes.guards.wanted = named_call;
	p.passes.guards.arg = p.calls;
	sum(&p, s);
	*out = p;
	/* in its last place */
	out->passes.runtime = out->package;
	return 0;
}

int policy_init_exempt(const struct broker_settings *s, struct policy *out, struct keel_buffer *error)
{
	struct broker_settings without = *s;

	without.work = without.octets = without.threads = without.resources = 0;
	without.guarded = NULL;
	without.entry_hook = without.exit_hook = "";
	return policy_init(&without, out, error);
}

int policy_init_domain(const struct broker_settings *s, const struct domain_limits *limits, struct policy *out,
		       struct keel_buffer *error)
{
	struct broker_settings own = *s;
	int ret;

	own.work = limits->work ?: s->work;
	own.octets = limits->memory ?: s->octets;
	own.threads = limits->threads ?: s->threads;
	own.resources = limits->resources ?: s->resources;
	ret = policy_init(&own, out, error);
	if (ret)
		return ret;
	memcpy(out->domain, limits->name, sizeof(out->domain));
	memcpy(out->jars, limits->jars, sizeof(out->jars));
	out->passes.domain = out->domain;
	sum(out, &own);
	return 0;
}

void policy_free(struct policy *p)
{
	free(p->entry);
	free(p->exit);
	free(p->guard);
	free(p->calls);
}

bool policy_needs_runtime(const struct policy *p)
{
	const struct rewrite_hook *const hooks[] = { &p->passes.hooks.entry, &p->passes.hooks.exit,
						     &p->passes.guards.hook };

	for (size_t i = 0; i < 3; i++)
		if (hooks[i]->owner)
			return true;
	return p->passes.meter;
}

static void describe_limit(struct keel_buffer *out, uint64_t limit, const char *what)
{
	if (limit)
		keel_buffer_printf(out, "at most %" PRIu64 " %s\n", limit, what);
}

void policy_describe(const struct broker_settings *s, struct keel_buffer *out)
{
	if (broker_mode(s) == BROKER_MODE_ATTEST) {
		keel_buffer_puts(out, "JARs are verified and served unchanged, with a signed attestation\n");
		for (size_t i = 0; s->tolerated && s->tolerated[i]; i++)
			keel_buffer_printf(out, "JARs matching %s are served even if they fail\n", s->tolerated[i]);
		return;
	}
	if (s->replace)
		keel_buffer_puts(out, "a class that fails verification is replaced by one that throws the error\n");
	if (s->certify)
		keel_buffer_puts(out, "link checks on unknown classes are deferred to run time\n");
	describe_limit(out, s->work, "calls and loop iterations");
	describe_limit(out, s->octets, "bytes allocated");
	describe_limit(out, s->threads, "threads started");
	describe_limit(out, s->resources, "files and connections opened");
	for (size_t i = 0; s->limits && s->limits[i]; i++)
		keel_buffer_printf(out, "limits of domain %s\n", s->limits[i]);
	for (size_t i = 0; s->guarded && s->guarded[i]; i++)
		keel_buffer_printf(out, "calls of %s go to %s first\n", s->guarded[i], s->guard);
	if (*s->entry_hook)
		keel_buffer_printf(out, "every method calls %s at its entry\n", s->entry_hook);
	if (*s->exit_hook)
		keel_buffer_printf(out, "every method calls %s before it returns\n", s->exit_hook);
	for (size_t i = 0; s->exempt && s->exempt[i]; i++)
		keel_buffer_printf(out, "JARs matching %s have no limits, guards or hooks\n", s->exempt[i]);
}
