// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/acme/client.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/acme/key.h"
#include "porcupined/acme/record.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define TIMEOUT_SECONDS 300
#define OUTPUT_MAX 16384
#define ERROR_MAX 800
#define REQUEST_FILE "request.pem"
#define CA_FILE "ca.pem"

static const char *program_find(void)
{
	static const char *const paths[] = { "/usr/bin/lego", "/usr/local/bin/lego" };

	for (size_t i = 0; i < KEEL_COUNT(paths); i++)
		if (!access(paths[i], X_OK))
			return paths[i];
	return NULL;
}

bool acme_client_is_installed(void)
{
	return program_find() != NULL;
}

/* ---- its files ---- */

/* Also creates the directories in name. */
static int file_write(const struct acme_client *client, const char *name, const char *text)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s", client->directory, name) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	for (char *slash = path + strlen(client->directory); (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		if (mkdir(path, 0700))
			return -errno;
		*slash = '/';
	}
	return keel_disk_replace(path, text, strlen(text), false);
}

/* lego registers the key in every run; an authority answers with the account that it has (RFC 8555 7.3.1). */
static int account_write(const struct acme_client *client, const json_t *account)
{
	const char *email = acme_text(account, "email");
	char host[300], name[PATH_MAX];

	if (sscanf(acme_text(account, "authority"), "https://%299[^/?#]", host) != 1)
		return -EINVAL;
	for (char *colon = host; (colon = strchr(colon, ':'));)
		*colon = '_';
	snprintf(name, sizeof(name), "accounts/%s/%s/keys/%s.key", host, email, email);
	return file_write(client, name, acme_text(account, "key"));
}

static int directory_create(struct acme_client *client, const char *scratch)
{
	char path[PATH_MAX];

	if (mkdir(scratch, 0700) && errno != EEXIST)
		return -errno;
	snprintf(path, sizeof(path), "%s/XXXXXX", scratch);
	if (!mkdtemp(path))
		return -errno;
	memcpy(client->directory, path, strlen(path) + 1);
	return 0;
}

/* ---- the process ---- */

static bool variable_is_passed(const char *variable)
{
	static const char *const prefixes[] = { "https_proxy=", "no_proxy=", "SSL_CERT_FILE=", "SSL_CERT_DIR=" };

	for (size_t i = 0; i < KEEL_COUNT(prefixes); i++)
		if (!strncasecmp(variable, prefixes[i], strlen(prefixes[i])))
			return true;
	return false;
}

static int process_spawn(struct acme_client *client, const char *const *words, const char *const *variables, int output)
{
	posix_spawn_file_actions_t actions;
	int error = posix_spawn_file_actions_init(&actions);

	if (error)
		return -error;
	error = posix_spawn_file_actions_addchdir_np(&actions, client->directory);
	for (int fd = STDOUT_FILENO; !error && fd <= STDERR_FILENO; fd++)
		error = posix_spawn_file_actions_adddup2(&actions, output, fd);
	if (!error)
		error = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
	if (!error)
		error = posix_spawn(&client->pid, words[0], &actions, NULL, (char *const *)words,
				    (char *const *)variables);
	posix_spawn_file_actions_destroy(&actions);
	return -error;
}

/* The web root is never read: see challenge.c. If the daemon is killed, the broken pipe ends the process. */
static int process_start(struct acme_client *client, const json_t *account)
{
	const char *const words[] = { program_find(),
				      "--server",
				      acme_text(account, "authority"),
				      "--email",
				      acme_text(account, "email"),
				      "--accept-tos",
				      "--path=.",
				      "--csr",
				      REQUEST_FILE,
				      "--http",
				      "--http.webroot=.",
				      "--cert.timeout=90",
				      "run",
				      NULL };
	const char *variables[8] = { NULL };
	KEEL_AUTO_CLOSE int output = -1;
	size_t n = 0;
	int ends[2];

	if (!words[0])
		return -ENOENT;
	if (*acme_text(account, "ca"))
		variables[n++] = "LEGO_CA_CERTIFICATES=" CA_FILE;
	for (char **variable = environ; *variable && n + 1 < KEEL_COUNT(variables); variable++)
		if (variable_is_passed(*variable))
			variables[n++] = *variable;
	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	client->fd = ends[0];
	output = ends[1];
	if (fcntl(client->fd, F_SETFL, O_NONBLOCK))
		return -errno;
	return process_spawn(client, words, variables, output);
}

int acme_client_start(struct acme_client *client, const char *scratch, const json_t *account, const char *name,
		      const char *key)
{
	json_auto_t *request = acme_key_request(key, name);
	int ret;

	*client = (struct acme_client){ name, .fd = -1, .deadline = mail_now() + UINT64_C(1000) * TIMEOUT_SECONDS };
	if (!request)
		return -EKEYREJECTED;
	ret = directory_create(client, scratch);
	if (!ret)
		ret = account_write(client, account);
	if (!ret)
		ret = file_write(client, REQUEST_FILE, json_string_value(request));
	if (!ret)
		ret = file_write(client, CA_FILE, acme_text(account, "ca"));
	if (!ret)
		ret = process_start(client, account);
	return ret;
}

void acme_client_stop(struct acme_client *client)
{
	if (client->pid) {
		kill(client->pid, SIGKILL);
		TEMP_FAILURE_RETRY(waitpid(client->pid, NULL, 0));
	}
	keel_close_at(&client->fd);
	keel_buffer_free(&client->output);
	if (*client->directory)
		keel_disk_remove(client->directory);
	*client = (struct acme_client){ .fd = -1 };
}

/* ---- its result ---- */

static void output_read(struct acme_client *client)
{
	char data[OUTPUT_MAX];
	ssize_t n;

	while ((n = read(client->fd, data, sizeof(data))) > 0) {
		keel_buffer_append(&client->output, data, (size_t)n);
		if (client->output.len > OUTPUT_MAX)
			keel_buffer_drop(&client->output, client->output.len - OUTPUT_MAX);
	}
}

/* The cause is in the last entry of the log, which may have several lines; best of all, it is the authority's own. */
static const char *output_find_cause(const char *output)
{
	static const char urn[] = "urn:ietf:params:acme:error:";
	const char *entry = output, *problem;

	for (const char *line = output; *line; line = strchrnul(line + 1, '\n')) {
		int stamp_len = 0;

		if (sscanf(line, " %*[0-9/] %*[0-9:] %n", &stamp_len) != EOF && stamp_len)
			entry = line + stamp_len;
	}
	problem = strstr(entry, urn);
	return problem ? problem + strlen(urn) : entry;
}

static void failure_explain(struct acme_client *client, int status, struct keel_buffer *out)
{
	const char *output = keel_buffer_text(&client->output);
	bool gap = false;

	if (WIFSIGNALED(status)) {
		keel_buffer_printf(out, "lego was killed by signal %d", WTERMSIG(status));
		return;
	}
	for (const char *at = output_find_cause(output ? output : ""); *at && out->len < ERROR_MAX; at++) {
		const bool is_visible = *at > ' ' && *at <= '~';

		if (is_visible)
			keel_buffer_printf(out, "%s%c", gap && out->len ? " " : "", *at);
		gap = !is_visible;
	}
	if (!out->len)
		keel_buffer_printf(out, "lego exited with status %d", WEXITSTATUS(status));
}

int acme_client_poll(struct acme_client *client, struct keel_buffer *out)
{
	char path[2 * PATH_MAX];
	int status = 0, ret;

	/* The call fails, and leaves no status, if the daemon has inherited an ignored SIGCHLD. */
	if (waitpid(client->pid, &status, WNOHANG))
		client->pid = 0;
	output_read(client);
	if (client->pid && mail_now() < client->deadline)
		return -EINPROGRESS;
	if (client->pid) {
		keel_buffer_printf(out, "the authority has not completed the order in %d seconds", TIMEOUT_SECONDS);
		return -ETIMEDOUT;
	}
	snprintf(path, sizeof(path), "%s/certificates/%s.crt", client->directory, client->name);
	ret = -EIO;
	if (!status)
		ret = keel_disk_read(AT_FDCWD, path, out);
	if (ret) {
		keel_buffer_clear(out);
		failure_explain(client, status, out);
	}
	return ret;
}
