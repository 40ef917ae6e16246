// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The site's SPF records cover all that it sends. A copy of a stranger's message would therefore pass DMARC if its
 * envelope sender were in the organization of From, as an SRS address, a list's address or the host name may be.
 */
#include <stdio.h>

#include "porcupined/filter/origin/answers.h"
#include "porcupined/front/inbound/verification/verification_state.h"
#include "porcupined/mail/value/address.h"

typedef bool domain_test(const char *name, const char *domain);

int verification_domain_is_local(const struct verification *verification, const char *domain)
{
	struct mail_resolve found = { .local = false };

	snprintf(found.address, sizeof(found.address), "%s", domain);
	mail_resolve(verification->node->mail, &found);
	return found.call.error ? found.call.error : found.local;
}

/* Returns 1 if the site has the domain or one above it, 0 or -errno. */
static int domain_is_below_local(const struct verification *verification, const char *domain)
{
	int ret = verification_domain_is_local(verification, domain);

	for (const char *dot = strchr(domain, '.'); !ret && dot; dot = strchr(dot + 1, '.'))
		ret = verification_domain_is_local(verification, dot + 1);
	return ret;
}

/* Takes an address, or a host name. */
static bool address_fits(const char *address, domain_test *fits, const char *domain)
{
	const char *at = strrchr(address, '@');
	char name[256];

	return !address_domain(at ? at + 1 : address, name) && fits(name, domain);
}

static bool recipients_fit(const struct envelope *envelope, domain_test *fits, const char *domain)
{
	size_t n;
	const struct envelope_target *targets = envelope_targets(envelope, &n);

	for (const struct envelope_target *target = targets; target < targets + n; target++) {
		const bool sends = target->scripted || target->kind == ENVELOPE_LIST;

		if (sends && address_fits(envelope_text(envelope, target->address), fits, domain))
			return true;
		if (target > targets && target->recipient == target[-1].recipient)
			continue;
		if (address_fits(envelope_text(envelope, target->recipient), fits, domain))
			return true;
	}
	return false;
}

/* Returns 1 if the site may send a copy from a domain that fits the organization, 0 or -errno. */
static int site_fits(const struct verification *verification, const char *author, domain_test *fits,
		     const char *organization)
{
	const struct incoming *in = verification->in;
	const char *at = strrchr((const char *)in->sender.data, '@');
	char sender[256];
	int ret = 0;

	if (address_fits(in->c->rules->hostname, fits, organization) ||
	    recipients_fit(&in->envelope, fits, organization))
		return 1;
	if (at && !address_domain(at + 1, sender) && strcmp(sender, author) != 0 && fits(sender, organization))
		ret = verification_domain_is_local(verification, sender);
	return ret ? ret : domain_is_below_local(verification, author);
}

int verification_may_vouch(const struct verification *verification)
{
	const struct origin *origin = &verification->origin;
	int ret = origin->is_unclear;

	for (const struct origin_author *author = origin->authors;
	     !ret && author < origin->authors + origin->author_count; author++)
		ret = site_fits(verification, author->domain, dkim_domains_may_align, author->domain);
	return ret;
}

static int author_flags_find(const struct verification *verification, const char *author, uint32_t *flags)
{
	const char *sender = (const char *)verification->in->sender.data;
	const char *organization = dmarc_organization_find(verification->round.answers, author);
	/* Without an answer, the organization is taken to be as large as it can be. */
	domain_test *fits = organization ? zone_name_is_within : dkim_domains_may_align;
	int ret;

	if (!organization)
		organization = author;
	ret = site_fits(verification, author, fits, organization);
	if (ret <= 0)
		return ret;
	*flags |= QUEUE_UNPROVEN;
	/* The null sender stands for this node's host name (RFC 7208 2.4). */
	if (!*sender || address_fits(sender, fits, organization))
		*flags |= QUEUE_ALIGNED_SENDER;
	return 0;
}

int verification_flags_find(const struct verification *verification, uint32_t *flags)
{
	const struct origin *origin = &verification->origin;
	int ret = 0;

	*flags = origin->is_unclear ? QUEUE_UNPROVEN | QUEUE_ALIGNED_SENDER : 0;
	for (unsigned i = 0; !ret && i < origin->author_count; i++)
		if (!origin->authors[i].verdict.is_proven)
			ret = author_flags_find(verification, origin->authors[i].domain, flags);
	return ret;
}
