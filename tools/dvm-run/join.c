// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/join.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "tools/dvm-run/race.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

void join_command_read(struct join_command *command, pid_t pid)
{
	static char *const none[] = { NULL };
	KEEL_AUTO_FREE char *path = wire_printf("/proc/%d/cmdline", (int)pid);
	char *word, *end;

	command->arguments = none;
	if (keel_disk_read(AT_FDCWD, path, &command->text) || !keel_buffer_text(&command->text))
		return;
	word = (char *)command->text.data;
	end = word + command->text.len;
	while ((word += strlen(word) + 1) < end)
		keel_buffer_append(&command->words, &word, sizeof(word));
	if (!keel_buffer_append(&command->words, none, sizeof(none)) && !command->words.failed)
		command->arguments = (char *const *)command->words.data;
}

void join_command_exit(struct join_command *command)
{
	keel_buffer_free(&command->text);
	keel_buffer_free(&command->words);
}

int join_obtain_state(struct link *link, struct view *view, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer causes = { 0 };
	bool refused = false;

	for (size_t i = 0; i < link->site->n; i++) {
		KEEL_CLEANUP(link_request_exit)
		struct link_request request = { WIRE_PREFIX "state", NULL, RACE_SECONDS };
		const char *cause = "the policy is not signed with the certificate of the site file";

		link->broker = i;
		if (!link_run(link, &request))
			cause = link_request_cause(&request);
		else if (view_update(view, i, &request.response) && *wire_text(view->state, "policy"))
			return 0;
		else if (view->offered[i])
			cause = "no policy is published; run dvmctl broker publish FILE";
		refused |= request.status == 401;
		keel_buffer_printf(&causes, "%s%s: %s", i ? "; " : "", link_url(link), cause);
	}
	if (refused || !*wire_text(view->state, "policy")) {
		keel_buffer_append(error, causes.data, causes.len);
		return -EINVAL;
	}
	fprintf(stderr, "dvm-run: %s; starting from the cache\n", keel_buffer_text(&causes) ?: "");
	return 0;
}
