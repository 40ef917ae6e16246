// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/smtp/talk.h"

#include <stdio.h>
#include <stdlib.h>

static struct run {
	struct smtp_client *client;
	struct keel_buffer out, came, expected, server;
	size_t shown; /* of out */
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	size_t recipients;
	uint32_t random;
	int cut; /* octets a piece; 0 = all, -1 = random */
} run;

static void show_commands(void)
{
	while (run.shown < run.out.len) {
		const char *line = (const char *)run.out.data + run.shown;
		const char *lf = memchr(line, '\n', run.out.len - run.shown);
		const size_t n = lf ? (size_t)(lf - line) : run.out.len - run.shown;

		/* what has no CRLF shows as such */
		keel_buffer_puts(&run.came, lf && n && lf[-1] == '\r' ? "C: " : "C? ");
		keel_buffer_append(&run.came, line, lf && n ? n - 1 : n);
		keel_buffer_putc(&run.came, '\n');
		run.shown += n + (lf != NULL);
	}
}

static void show_outcome(const struct smtp_outcome *o)
{
	static const char *const fates[] = { "OPEN", "TAKEN", "LATER", "REFUSED" };

	keel_buffer_printf(&run.came, "O: %s %u %s %s\n", fates[o->fate], o->code, o->status, o->text);
}

static void show_event(enum smtp_client_event event)
{
	static const char *const names[] = { "INPUT", "TLS", "READY", "BODY", "DONE", "CLOSE" };

	show_commands();
	if (event == SMTP_CLIENT_INPUT)
		return;
	keel_buffer_printf(&run.came, "E: %s\n", names[event]);
	for (size_t i = 0; event == SMTP_CLIENT_DONE && i < run.recipients; i++)
		show_outcome(&run.outcomes[i]);
	if (event == SMTP_CLIENT_CLOSE && smtp_client_trouble(run.client)->fate != SMTP_FATE_OPEN)
		show_outcome(smtp_client_trouble(run.client));
}

static void feed(const uint8_t *octets, size_t n)
{
	uint8_t *input = malloc(n ? n : 1);
	const uint8_t *at = input;
	enum smtp_client_event event;

	if (n)
		memcpy(input, octets, n);
	do {
		event = smtp_client_step(run.client, &at, input + n, &run.out);
		show_event(event);
	} while (event == SMTP_CLIENT_DONE || event == SMTP_CLIENT_BODY);
	if (at != input + n)
		keel_buffer_puts(&run.came, "octets are left\n");
	free(input);
}

static void flush_server(void)
{
	for (size_t at = 0, n; at < run.server.len; at += n) {
		run.random = run.random * 1664525 + 1013904223;
		n = run.cut > 0 ? 1 : run.cut ? 1 + (run.random >> 8) % 40 : run.server.len;
		n = n < run.server.len - at ? n : run.server.len - at;
		feed(run.server.data + at, n);
	}
	keel_buffer_clear(&run.server);
}

static void send_mail(char *text)
{
	static char words[4096];
	static const char *recipients[SMTP_CLIENT_RECIPIENTS];
	struct smtp_client_mail mail = { .recipients = recipients, .outcomes = run.outcomes };
	char *rest, *word;

	snprintf(words, sizeof(words), "%s", text);
	word = strtok_r(words, " ", &rest);
	mail.eight_bit = strchr(word, '8');
	mail.utf8 = strchr(word, 'u');
	mail.sender = strtok_r(NULL, " ", &rest);
	if (!strcmp(mail.sender, "<>"))
		mail.sender = "";
	mail.size = strtoull(strtok_r(NULL, " ", &rest), NULL, 10);
	while ((word = strtok_r(NULL, " ", &rest)))
		recipients[mail.n++] = word;
	run.recipients = mail.n;
	smtp_client_mail(run.client, &mail, &run.out);
}

static void send_body(const char *text)
{
	for (; *text; text++)
		smtp_client_body(run.client, (const uint8_t *)(*text == '|' ? "\r\n" : text), *text == '|' ? 2 : 1,
				 &run.out);
}

static void act(char *what)
{
	if (!strncmp(what, "mail ", 5))
		send_mail(what + 5);
	else if (!strncmp(what, "body ", 5))
		send_body(what + 5);
	else if (!strcmp(what, "end"))
		smtp_client_body_end(run.client, &run.out);
	else if (!strcmp(what, "quit"))
		smtp_client_quit(run.client, &run.out);
	else if (!strcmp(what, "secured"))
		smtp_client_secured(run.client, &run.out);
	else if (!strncmp(what, "lost ", 5))
		smtp_client_lost(run.client, what + 5);
	else
		keel_buffer_puts(&run.came, "unknown action\n");
	if (strncmp(what, "body ", 5) != 0)
		feed(NULL, 0);
}

static void converse(const struct talk *t, int cut)
{
	struct smtp_client_config config = t->config;
	char line[4096];

	if (!config.hostname)
		config.hostname = "c.example";
	memset(&run, 0, sizeof(run));
	run.cut = cut;
	run.client = smtp_client_new(&config);
	for (const char *at = t->script, *end; *at; at = end + 1) {
		end = strchr(at, '\n');
		snprintf(line, sizeof(line), "%.*s", (int)(end - at - 3), at + 3);
		if (*at == 'S') {
			keel_buffer_printf(&run.server, "%s\r\n", line);
			continue;
		}
		flush_server();
		if (*at == 'A')
			act(line);
		else
			keel_buffer_append(&run.expected, at, (size_t)(end - at) + 1);
	}
	flush_server();
	show_commands();
	smtp_client_free(&run.client);
	keel_buffer_free(&run.out);
	keel_buffer_free(&run.server);
}

unsigned talk_run(const struct talk *talks, size_t n)
{
	unsigned failed = 0;

	for (size_t i = 0; i < n; i++) {
		bool good = true;

		for (int way = 1; way >= -20 && good; way--) {
			converse(&talks[i], way);
			good = !strcmp(keel_buffer_text(&run.came), keel_buffer_text(&run.expected));
			if (!good)
				printf("FAILED %s (cut %d)\n--- expected\n%s--- came\n%s---\n", talks[i].name, way,
				       keel_buffer_text(&run.expected), keel_buffer_text(&run.came));
			keel_buffer_free(&run.came);
			keel_buffer_free(&run.expected);
		}
		failed += !good;
	}
	printf("%zu talks, %u failed\n", n, failed);
	fflush(stdout);
	return failed;
}
