// SPDX-License-Identifier: GPL-2.0-or-later
/* Passwords never come by the command line, which others can read. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "porcupined/account/password.h"
#include "tools/lib/keel/text.h"
#include "tools/porcupinectl/command.h"

static int password_refuse(struct keel_buffer *error, const char *cause)
{
	keel_buffer_puts(error, cause);
	return -EINVAL;
}

/* The first line, without a byte order mark and its end. */
static int read_line(FILE *file, char *out, struct keel_buffer *error)
{
	size_t n = 0;
	int c;

	while ((c = getc(file)) != EOF && c != '\n' && c != '\r') {
		if (n == PASSWORD_MAX - 2) {
			keel_buffer_printf(error, "the password is longer than %d bytes", PASSWORD_MAX - 2);
			return -EINVAL;
		}
		out[n++] = (char)c;
		n -= keel_text_bom(out, n);
	}
	out[n] = '\0';
	if (keel_text_is_utf16(out, n))
		return password_refuse(error, "cannot read the password: " KEEL_TEXT_UTF16);
	if (strlen(out) != n)
		return password_refuse(error, "the password contains a NUL byte");
	return n ? 0 : password_refuse(error, c == EOF ? "no password was given" : "the password is empty");
}

static int ask(const char *prompt, char *out, struct keel_buffer *error)
{
	struct termios was, quiet;
	int ret;

	if (tcgetattr(STDIN_FILENO, &was))
		return -errno;
	quiet = was;
	quiet.c_lflag &= ~(tcflag_t)ECHO;
	/* the prompt comes last: what is typed after it is not flushed away */
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
	fputs(prompt, stderr);
	ret = read_line(stdin, out, error);
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &was);
	fputc('\n', stderr);
	return ret;
}

static int secret_get(const json_t *local, char *out, struct keel_buffer *error)
{
	const char *path = member_text(local, "password_file");
	char again[PASSWORD_MAX];
	int ret;

	if (member_is_given(local, "generate")) {
		ret = password_generate(out);
		if (ret)
			keel_buffer_printf(error, "cannot generate a password: %s", strerror(-ret));
		return ret;
	}
	if (path && strcmp(path, "-")) {
		FILE *file = fopen(path, "re");

		if (!file) {
			ret = -errno;
			keel_buffer_printf(error, "%s: %s", path, strerror(-ret));
			return ret;
		}
		ret = read_line(file, out, error);
		fclose(file);
		return ret;
	}
	if (path || !isatty(STDIN_FILENO))
		return read_line(stdin, out, error);
	ret = ask("Password: ", out, error);
	if (!ret)
		ret = ask("Again: ", again, error);
	if (!ret && strcmp(out, again)) {
		keel_buffer_puts(error, "the two passwords differ");
		ret = -EINVAL;
	}
	password_wipe(again, sizeof(again));
	return ret;
}

int secret_set(json_t *request, const char *member, const json_t *local, struct keel_buffer *error)
{
	char secret[PASSWORD_MAX];
	int ret = secret_get(local, secret, error);

	if (!ret)
		ret = text_read(request, member, secret, error);
	password_wipe(secret, sizeof(secret));
	return ret;
}

int password_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	const int substitutes = member_is_given(request, "hash") + member_is_given(request, "no_login");

	if (substitutes + member_is_given(local, "generate") + member_is_given(local, "password_file") > 1)
		return usage_fail(error, "--password-file, --generate, --hash and --no-login exclude each other");
	if (substitutes)
		return 0;
	return secret_set(request, "password", local, error);
}
