// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Linked into the real front, this gives two parsers a flaw. A Sieve script, or the first recipient of outbound mail,
 * sets it off with the text "fault-NAME".
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/filter/sieve/sieve.h"
#include "porcupined/protocol/smtp/client.h"
#include "tools/lib/keel/cleanup.h"

#define FRAME_SIZE 1024
#define LEAK_EXTRA (32u << 20)

typeof(sieve_compile) __real_sieve_compile, __wrap_sieve_compile;
typeof(smtp_client_mail) __real_smtp_client_mail, __wrap_smtp_client_mail;

static void *volatile leaked;

static void thread_hang(void)
{
	static const char line[] = "faulty-front: hanging\n";

	if (write(STDERR_FILENO, line, sizeof(line) - 1) < 0)
		abort();
	for (;;)
		poll(NULL, 0, -1);
}

static void stack_overflow(void)
{
	for (;;)
		*(volatile char *)__builtin_alloca(FRAME_SIZE) = 0;
}

/* Somewhat more than one percent of the machine's memory. */
static void memory_leak(void)
{
	const size_t size = (size_t)sysconf(_SC_PHYS_PAGES) / 100 * (size_t)sysconf(_SC_PAGESIZE) + LEAK_EXTRA;

	leaked = malloc(size);
	if (!leaked)
		abort();
	memset(leaked, 1, size);
}

static void faults_run(const void *text, size_t len)
{
	static const struct {
		const char *name;
		void (*run)(void);
	} faults[] = { { "fault-leak", memory_leak },
		       { "fault-hang", thread_hang },
		       { "fault-stack", stack_overflow } };

	for (size_t i = 0; i < KEEL_COUNT(faults); i++)
		if (memmem(text, len, faults[i].name, strlen(faults[i].name)))
			faults[i].run();
}

int __wrap_sieve_compile(const void *source, size_t n, struct sieve_error *error, struct sieve_script **out)
{
	faults_run(source, n);
	return __real_sieve_compile(source, n, error, out);
}

void __wrap_smtp_client_mail(struct smtp_client *c, const struct smtp_client_mail *mail, struct keel_buffer *out)
{
	faults_run(mail->recipients[0], strlen(mail->recipients[0]));
	__real_smtp_client_mail(c, mail, out);
}
