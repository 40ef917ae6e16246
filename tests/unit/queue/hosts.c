// SPDX-License-Identifier: GPL-2.0-or-later
/* Which servers a domain's mail is tried at, with a DNS of this file's own: RFC 5321 5.1, RFC 7505. */
#include "porcupined/queue/relay/hosts.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#include "tests/unit/keel/suite.h"

static struct {
	int exchanges; /* the answer for MX */
	struct queue_exchange list[3];
	size_t n;
	const char *broken; /* the name that no server answers for */
} dns;

static char tried[4096];
static bool over;

void resolver_exchanges(struct resolver *resolver, enum resolver_source source, const char *domain,
			resolver_exchanges_fn done, void *arg)
{
	done(arg, dns.exchanges, dns.list, dns.n, false);
}

/* "aN" has N addresses, 10.0.0.1 and on; other names have none. */
void resolver_addresses(struct resolver *resolver, enum resolver_source source, const char *name, unsigned port,
			resolver_addresses_fn done, void *arg)
{
	struct resolver_address list[8] = { 0 };
	const size_t n = name[0] == 'a' ? (size_t)(name[1] - '0') : 0;

	for (size_t i = 0; i < n; i++) {
		list[i].to.in = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((in_port_t)port) };
		list[i].to.in.sin_addr.s_addr = htonl(0x0a000001 + (uint32_t)i);
	}
	done(arg, dns.broken && !strcmp(name, dns.broken) ? -EAGAIN : n ? 0 : -ENOENT, list, n);
}

static void found(struct hosts *h, const struct resolver_address *a)
{
	const size_t len = strlen(tried);
	char text[INET6_ADDRSTRLEN] = "";

	over = !a;
	if (!a)
		return;
	if (a->to.any.sa_family == AF_INET)
		inet_ntop(AF_INET, &a->to.in.sin_addr, text, sizeof(text));
	else
		inet_ntop(AF_INET6, &a->to.in6.sin6_addr, text, sizeof(text));
	ck_assert_uint_eq(a->to.any.sa_family == AF_INET ? a->to.in.sin_port : a->to.in6.sin6_port,
			  htons((in_port_t)h->port));
	snprintf(tried + len, sizeof(tried) - len, "%s%s/%s", len ? " " : "", h->name, text);
}

static bool is_peer(void *arg, const char *name)
{
	return !strcmp(name, "peer");
}

/* Goes through all that there is; the trouble's status, or "". */
static const char *go(const char *domain, const char *smarthost)
{
	static struct hosts h;

	h = (struct hosts){ .hostname = "a9", .port = 25, .found = found, .is_peer = is_peer };
	tried[0] = '\0';
	hosts_begin(&h, domain, smarthost);
	while (!over)
		hosts_next(&h);
	return h.trouble.status;
}

START_TEST(exchangers_in_their_order_then_no_more)
{
	dns.list[0] = (struct queue_exchange){ "a1", 20 };
	dns.list[1] = (struct queue_exchange){ "a2", 10 };
	dns.list[2] = (struct queue_exchange){ "nobody", 5 };
	dns.n = 3;
	ck_assert_str_eq(go("d.example", NULL), "");
	ck_assert_str_eq(tried, "a2/10.0.0.1 a2/10.0.0.2 a1/10.0.0.1");
	dns.list[1].preference = 30;
	strcpy(dns.list[1].name, "a8");
	go("d.example", NULL);
	ck_assert_str_eq(tried, "a1/10.0.0.1 a8/10.0.0.1 a8/10.0.0.2 a8/10.0.0.3 a8/10.0.0.4");
}
END_TEST

START_TEST(the_host_itself)
{
	dns.exchanges = -ENODATA;
	ck_assert_str_eq(go("a1", NULL), "");
	ck_assert_str_eq(tried, "a1/10.0.0.1");
	ck_assert_str_eq(go("b", NULL), "5.4.4");
	dns.broken = "b";
	ck_assert_str_eq(go("b", NULL), "4.4.3");
	ck_assert_str_eq(tried, "");
}
END_TEST

START_TEST(what_ends_it)
{
	dns.exchanges = -ENOENT;
	ck_assert_str_eq(go("a1", NULL), "5.1.2");
	dns.exchanges = -EAGAIN;
	ck_assert_str_eq(go("a1", NULL), "4.4.3");
	dns.exchanges = 0;
	dns.n = 1;
	ck_assert_str_eq(go("a1", NULL), "5.1.10");
	dns.list[0] = (struct queue_exchange){ "a9", 5 };
	dns.list[1] = (struct queue_exchange){ "a1", 5 };
	dns.n = 2;
	ck_assert_str_eq(go("a1", NULL), "5.4.6");
	ck_assert_str_eq(tried, "");
	dns.list[0] = (struct queue_exchange){ "peer", 5 };
	ck_assert_str_eq(go("a1", NULL), "5.4.6");
	ck_assert_str_eq(tried, "");
}
END_TEST

START_TEST(literals)
{
	static const char *const wrong[] = { "[]", "[x]", "[1.2.3]", "[IPv6:x]",
					     "[IPv6:1111:2222:3333:4444:5555:6666:7777:8888:9999:0000]" };

	ck_assert_str_eq(go("[1.2.3.4]", NULL), "");
	ck_assert_str_eq(tried, "[1.2.3.4]/1.2.3.4");
	go("[IPv6:2001:db8::1]", NULL);
	ck_assert_str_eq(tried, "[IPv6:2001:db8::1]/2001:db8::1");
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		ck_assert_str_eq(go(wrong[i], NULL), "5.1.2");
}
END_TEST

START_TEST(a_smarthost_takes_all)
{
	static const char *const forms[][2] = {
		{ "[a1]:2525", "a1/10.0.0.1" },       { "[a1]", "a1/10.0.0.1" },
		{ "[a1]:submission", "a1/10.0.0.1" }, { "10.1.2.3:25", "[10.1.2.3]/10.1.2.3" },
		{ "[IPv6:::1]:25", "[::1]/::1" },
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		ck_assert_str_eq(go("", forms[i][0]), "");
		ck_assert_str_eq(tried, forms[i][1]);
	}
	dns.exchanges = -ENOENT;
	ck_assert_str_eq(go("", "a2:587"), "");
	ck_assert_str_eq(tried, "a2/10.0.0.1 a2/10.0.0.2");
	go("", "[::1]:587");
	ck_assert_str_eq(tried, "[::1]/::1");
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, exchangers_in_their_order_then_no_more);
	tcase_add_test(tc, the_host_itself);
	tcase_add_test(tc, what_ends_it);
	tcase_add_test(tc, literals);
	tcase_add_test(tc, a_smarthost_takes_all);
	return suite_run("hosts", tc);
}
