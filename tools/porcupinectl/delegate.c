// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A command's path must mean what it means to the caller, but the verb runs in the node's sandbox, or as the store's
 * owner. A child process that keeps the caller's credentials therefore performs the verb's file operations.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/admin/transfer/backup.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

static const struct {
	const char *verb;
	enum keel_files_mode mode;
	const char *const *names;
} modes[] = {
	{ "backup", KEEL_FILES_UPDATE, backup_names },
	{ "restore", KEEL_FILES_READ, backup_names },
	{ "user.import", KEEL_FILES_READ, NULL },
	{ "export", KEEL_FILES_CREATE, NULL },
	{ "import", KEEL_FILES_READ_UNTRUSTED, NULL },
	{ "sieve.import", KEEL_FILES_READ_UNTRUSTED, NULL },
	{ "restore.accounts", KEEL_FILES_READ, backup_names },
};

bool delegate_init(struct delegate *delegate, json_t *request)
{
	const char *verb = json_string_value(json_object_get(request, "verb"));

	*delegate = (struct delegate){ 0 };
	for (size_t i = 0; i < KEEL_COUNT(modes); i++) {
		if (strcmp(modes[i].verb, verb) != 0)
			continue;
		delegate->path = json_string_value(json_object_get(request, "path"));
		delegate->mode = modes[i].mode;
		delegate->names = modes[i].names;
	}
	return delegate->path;
}

int delegate_start(int channel, void *arg)
{
	struct delegate *delegate = arg;
	const int kept = STDERR_FILENO + 1;

	if (!delegate->path || delegate->pid > 0)
		return -EPROTO;
	delegate->pid = fork();
	if (delegate->pid)
		return delegate->pid < 0 ? -errno : 0;
	/* After an interrupt the verb still removes its temporary files. The child ends when the channel closes. */
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	if (dup2(channel, kept) < 0)
		_exit(1);
	closefrom(kept + 1); /* the node must see the control connection close when the parent dies */
	keel_files_serve(kept, delegate->path, delegate->mode, delegate->names);
	_exit(0);
}

void delegate_exit(struct delegate *delegate)
{
	if (delegate->pid <= 0)
		return;
	kill(delegate->pid, SIGKILL);
	waitpid(delegate->pid, NULL, 0);
}
