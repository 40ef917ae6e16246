// SPDX-License-Identifier: GPL-2.0-or-later
/* An attachment to a bond: the kernel's tables and policyctl explain give the same verdict. Netlink is a mock. */
#include <errno.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include "daemons/policyd/lower/lower.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/rtnetlink.h"

#define BOND "osnc-test-bond"
#define DTE "policy dte; domain a = process; type bond = device name=" BOND "; allow a bond : attach;"
#define PORT "type port = device name=eth0;"
#define MANIFEST \
	"manifest a = process { attach device name=" BOND "; } manifest b = process uid=7 { attach device name=eth0; }"

static int link_error;

struct nl_sock *keel_rtnetlink_open(void)
{
	return nl_socket_alloc();
}

struct nl_msg *keel_rtnetlink_message(int type, int flags, const void *header, size_t size)
{
	struct nl_msg *message = nlmsg_alloc_simple(type, flags);

	ck_assert_int_eq(nlmsg_append(message, (void *)header, size, NLMSG_ALIGNTO), 0);
	return message;
}

/* Every device is a bond. */
int keel_rtnetlink_ask(struct nl_sock *socket, struct nl_msg *message, nl_recvmsg_msg_cb_t answer, void *arg,
		       struct keel_buffer *error)
{
	struct nlattr *info = nla_nest_start(message, IFLA_LINKINFO);

	nla_put_string(message, IFLA_INFO_KIND, "bond");
	nla_nest_end(message, info);
	if (!link_error)
		answer(message, arg);
	nlmsg_free(message);
	return link_error;
}

static const struct example {
	const char *policy;
	const char *revoked; /* the object on which the subject loses attach, or NULL */
	enum osnc_access_verdict verdict;
} examples[] = {
	{ DTE PORT, NULL, OSNC_ACCESS_REFUSED },
	{ DTE PORT "option strict-ports;", NULL, OSNC_ACCESS_REFUSED },
	{ DTE PORT "allow a port : attach; audit a port : attach;", NULL, OSNC_ACCESS_ALLOWED },
	{ DTE PORT "permissive a port : attach;", NULL, OSNC_ACCESS_PERMITTED },
	{ DTE PORT "deny a port : attach;", NULL, OSNC_ACCESS_REFUSED },
	{ DTE PORT "deny a port : attach; permissive a port : attach;", NULL, OSNC_ACCESS_PERMITTED },
	{ DTE PORT "allow a port : attach;", "port", OSNC_ACCESS_REFUSED },
	/* eth0 is named, but has no type. */
	{ DTE, "device name=eth0", OSNC_ACCESS_REFUSED },
	{ DTE "type rest = device name!=eth0;", NULL, OSNC_ACCESS_REFUSED },
	/* No port is named. */
	{ DTE "type rest = device name!=" BOND "; deny a rest : attach;", NULL, OSNC_ACCESS_ALLOWED },
	{ DTE "type rest = device name=\"*\"; deny a rest : attach;", NULL, OSNC_ACCESS_ALLOWED },
	{ "policy manifest;" MANIFEST, NULL, OSNC_ACCESS_REFUSED },
};

static const struct access_request request = { { ACCESS_PROCESS }, { ACCESS_DEVICE, { BOND } }, OSNC_OP_ATTACH };

struct fixture {
	struct keel_arena arena;
	struct access_labels labels;
	struct access_engine engine;
	struct access_module_table devices;
	struct access_probe probe;
	unsigned source;
};

static void fixture_init(struct fixture *f, const struct example *example)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *text = example->policy;
	const struct policy *policy;

	*f = (struct fixture){ 0 };
	ck_assert_int_eq(policy_parse(&access_vocabulary, "p", text, strlen(text), &f->arena, &policy, &error), 0);
	ck_assert_int_eq(access_labels_init(&f->labels, &f->arena, OSNC_SID_FIRST_FREE + 8), 0);
	ck_assert_int_eq(access_label(&f->labels, &request.subject, &f->source), 0);
	ck_assert_int_eq(access_engine_init(&f->engine, policy, &f->labels, &f->arena), 0);
	if (example->revoked)
		ck_assert_int_eq(access_revoke(&f->engine, "a", example->revoked, "attach", &f->arena, &error), 0);
	ck_assert_int_eq(access_devices_compile(&f->engine, &f->arena, &f->devices), 0);
	ck_assert_int_eq(access_probe_init(&f->probe, &f->engine, &f->arena), 0);
}

/* As device_class_step() in bpf/lsm/device.h decides, after it has allowed the bond itself. */
static enum osnc_access_verdict fixture_decide(const struct fixture *f)
{
	enum osnc_access_verdict verdict = OSNC_ACCESS_ALLOWED;

	for (unsigned i = 0; i < f->devices.count; i++) {
		struct osnc_access_vector vector;

		if (f->devices.entries[i].key.kind != OSNC_DEVICE_KEY_NAMED)
			continue;
		access_vector(&f->engine, f->source, f->devices.entries[i].value, &vector);
		if (!(vector.audit & OSNC_DEVICE_BANNED))
			continue;
		ck_assert_uint_eq(vector.allow & 1u << OSNC_OP_ATTACH, 0);
		if (!(vector.audit & 1u << OSNC_OP_ATTACH))
			return OSNC_ACCESS_REFUSED;
		verdict = OSNC_ACCESS_PERMITTED;
	}
	return verdict;
}

static int fixture_explain(struct fixture *f, struct access_answer *answer)
{
	struct lower_cause cause;

	ck_assert_int_eq(access_probe_explain(&f->probe, &request, answer), 0);
	ck_assert_int_eq(answer->verdict, OSNC_ACCESS_ALLOWED);
	return lower_explain(&f->probe, &f->devices, &request, answer, &cause);
}

START_TEST(kernel_and_explain_agree)
{
	struct access_answer answer;
	struct fixture f;

	fixture_init(&f, &examples[_i]);
	ck_assert_int_eq(fixture_decide(&f), examples[_i].verdict);
	ck_assert_int_eq(fixture_explain(&f, &answer), 0);
	ck_assert_int_eq(answer.verdict, examples[_i].verdict);
	keel_arena_free(&f.arena);
}
END_TEST

START_TEST(netlink_error_is_an_error)
{
	struct access_answer answer;
	struct fixture f;

	fixture_init(&f, &(struct example){ DTE PORT });
	link_error = -EMSGSIZE;
	ck_assert_int_eq(fixture_explain(&f, &answer), -EMSGSIZE);
	/* A policy may be asked about a device of another machine. */
	link_error = -ENODEV;
	ck_assert_int_eq(fixture_explain(&f, &answer), 0);
	ck_assert_int_eq(answer.verdict, OSNC_ACCESS_ALLOWED);
	link_error = 0;
	keel_arena_free(&f.arena);
}
END_TEST

int main(void)
{
	TCase *cases = tcase_create("ports");

	tcase_add_loop_test(cases, kernel_and_explain_agree, 0, KEEL_COUNT(examples));
	tcase_add_test(cases, netlink_error_is_an_error);
	return suite_run("access_ports", cases);
}
