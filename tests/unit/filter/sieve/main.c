// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/filter/sieve/trial.h"

struct trial trial;

static const char ordinary[] =
	"Return-Path: <anna@client.example>\r\n"
	"Delivered-To: me+lists@example.org\r\n"
	"Received: by b; Tue, 31 Dec 2024 23:30:07 -0800\r\n"
	"Received: from x (a; b)\r\n\tby a; 29 Feb 2024 01:02 +0000\r\n"
	"From: \"Berg, Anna\" <Anna.Berg@Client.example>\r\n"
	"To: Team: ben+a+b@example.org, Me <me@example.org>;, (none) \"x y\"@example.org\r\n"
	"Cc: undisclosed-recipients:;\r\n"
	"Sender: root\r\n"
	"Subject: [dev] =?iso-8859-1?q?Gr=FC=DFe?=\r\n\tfrom *here*  \r\n"
	"Date: Sun, 20 Jul 1969 20:17:40 +0000\r\n"
	"Message-ID: <1@client.example>\r\n"
	"X-Score: 012.5\r\n"
	"X-Empty:\r\n"
	"Content-Type: multipart/mixed; boundary=b\r\n"
	"\r\n"
	"prologue\r\n"
	"--b\r\nContent-Type: text/plain; charset=iso-8859-1\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n"
	"Sch=F6ne pass=\r\nword\r\n"
	"--b\r\nContent-Type: text/html\r\n\r\n<style>red</style><p>un<b>sub</b>scribe &amp; go</p>\r\n"
	"--b\r\nContent-Type: image/png\r\nContent-Transfer-Encoding: base64\r\n\r\nAHBpeGVscw==\r\n"
	"--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: inner\r\n\r\nnested\r\n"
	"--b--\r\n"
	"epilogue\r\n";

static int message_read(void *arg, uint64_t offset, void *out, size_t n)
{
	ck_assert_uint_le(offset + n, trial.input.size);
	trial.reads++;
	memcpy(out, trial.message + offset, n);
	return trial.state < 0 ? trial.state : 0;
}

static int key_exists(void *arg, const uint8_t key[SIEVE_KEY_SIZE])
{
	return trial.state;
}

static int mailbox_exists(void *arg, const char *name)
{
	return trial.state < 0 ? trial.state : !strcmp(name, "Lists/dev");
}

static void trial_init(void)
{
	trial = (struct trial){
		.input = { .sender = "anna@client.example",
			   .recipient = "me+lists@example.org",
			   .account = "me@example.org",
			   .now = 1767225599, /* 2025-12-31 23:59:59 */
			   .zone = 60,
			   .read = message_read,
			   .key_exists = key_exists,
			   .mailbox_exists = mailbox_exists },
		.message = ordinary,
	};
}

static void trial_exit(void)
{
	sieve_plan_free(&trial.plan);
	keel_buffer_free(&trial.text);
}

static void action_describe(struct keel_buffer *out, const struct sieve_action *action)
{
	static const char *const kinds[] = {
		"store", "redirect", "reject", "ereject", "vacation", "notify", "remember"
	};

	keel_buffer_printf(out, "%s%s", out->len ? "; " : "", kinds[action->kind]);
	if (action->mailbox || action->address)
		keel_buffer_printf(out, " %s", action->mailbox ? action->mailbox : action->address);
	if (action->create)
		keel_buffer_puts(out, " create");
	if (action->flags)
		keel_buffer_printf(out, " flags=%u", action->flags);
	if (action->keywords)
		keel_buffer_printf(out, " (%s)", action->keywords);
	if (action->seconds)
		keel_buffer_printf(out, " %us", (unsigned)action->seconds);
}

const char *trial_run(const char *source)
{
	KEEL_CLEANUP(sieve_script_free) struct sieve_script *script = NULL;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *end = strstr(trial.message, "\r\n\r\n");
	struct sieve_error error;

	for (const char *at = sieve_extensions; !trial.bare && *at; at += *at == ' ') {
		keel_buffer_printf(&text, "require \"%.*s\";", (int)strcspn(at, " "), at);
		at += strcspn(at, " ");
	}
	keel_buffer_puts(&text, source);
	trial.input.header = (const uint8_t *)trial.message;
	trial.input.size = strlen(trial.message);
	trial.input.header_len = end ? (size_t)(end - trial.message) + 2 : trial.input.size;
	keel_buffer_clear(&trial.text);
	sieve_plan_free(&trial.plan);
	trial.result = sieve_compile(text.data, text.len, &error, &script);
	if (!trial.result) {
		trial.warning = error;
		trial.result = sieve_run(script, &trial.input, &trial.plan, &error);
	}
	if (trial.result == -EINVAL || trial.result == -ETIME)
		keel_buffer_printf(&trial.text, "%s %u: %s", script ? "run" : "compile", error.line, error.text);
	ck_assert(!trial.result || !trial.plan.n);
	sieve_script_free(&script);
	for (size_t i = 0; i < trial.plan.n; i++)
		action_describe(&trial.text, &trial.plan.actions[i]);
	if (!trial.result && *trial.plan.skipped.text)
		keel_buffer_printf(&trial.text, "; skipped %u: %s", trial.plan.skipped.line, trial.plan.skipped.text);
	if (!trial.result && *trial.plan.warning.text)
		keel_buffer_printf(&trial.text, "; warning %u: %s", trial.plan.warning.line, trial.plan.warning.text);
	return keel_buffer_text(&trial.text);
}

bool trial_holds(const char *test)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer script = { 0 };
	const char *outcome;

	keel_buffer_printf(&script, "if %s { discard; }", test);
	outcome = trial_run(keel_buffer_text(&script));
	ck_assert_msg(!trial.result && !*trial.plan.skipped.text, "%s: %s", test, outcome);
	return !strstr(outcome, "store");
}

const char *trial_compose(size_t action)
{
	static const struct sieve_origin origin = { "mail.example.org", "postmaster@example.org", "ID" };

	ck_assert_msg(action < trial.plan.n, "%s", keel_buffer_text(&trial.text));
	keel_buffer_clear(&trial.text);
	ck_assert_int_eq(sieve_message_append(&trial.text, &trial.plan.actions[action], &trial.input, &origin), 0);
	return keel_buffer_text(&trial.text);
}

int main(void)
{
	Suite *suite = suite_create("sieve");
	TCase *tests = tcase_create("sieve");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_checked_fixture(tests, trial_init, trial_exit);
	tcase_set_timeout(tests, 60);
	language_add(tests);
	actions_add(tests);
	limits_add(tests);
	extensions_add(tests);
	leniency_add(tests);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
