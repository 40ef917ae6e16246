// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A command's path must mean what it means to the caller, but the verb runs in the node's sandbox, or as the store's
 * owner. A child process that keeps the caller's credentials therefore performs the verb's file operations.
 */
#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/porcupinectl/command.h"

bool delegate_init(struct delegate *delegate, const struct command *command, json_t *request)
{
	*delegate = (struct delegate){ .mode = command->files_mode, .names = command->file_names };
	if (command->has_files)
		delegate->path = member_text(request, "path");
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
