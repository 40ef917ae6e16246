// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/audit.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

/* The start of a line would make the next record unreadable too. Other processes may append to the same file. */
static void audit_remove_fragment(int fd, off_t len)
{
	const off_t end = lseek(fd, 0, SEEK_CUR);
	struct stat status;

	if (fstat(fd, &status) || status.st_size != end)
		return;
	if (ftruncate(fd, end - len))
		fprintf(stderr, "dvm-run: the audit file ends in half a record: %s\n", strerror(errno));
}

int audit_append(int fd, pid_t pid, const struct security_record *record)
{
	const time_t now = time(NULL);
	KEEL_AUTO_FREE char *line = NULL;
	char stamp[32];
	json_t *object;
	struct tm utc;
	ssize_t written;
	size_t len;

	strftime(stamp, sizeof(stamp), "%FT%TZ", gmtime_r(&now, &utc));
	object = json_pack("{ss si ss ss ss ss ss ss ss ss}", "time", stamp, "pid", (int)pid, "verdict",
			   security_verdict_name(record->verdict), "jar", record->jar, "sha256", record->sha256,
			   "domain", record->domain, "operation", record->operation, "target", record->target, "type",
			   record->type, "reason", record->reason);
	line = object ? json_dumps(object, JSON_COMPACT) : NULL;
	json_decref(object);
	if (!line)
		return -ENOMEM;
	len = strlen(line);
	line[len++] = '\n';
	written = write(fd, line, len);
	if (written < 0)
		return -errno;
	if ((size_t)written == len)
		return 0;
	audit_remove_fragment(fd, written);
	return -ENOSPC;
}

void audit_print(const struct security_record *record)
{
	if (record->verdict != SECURITY_CODE)
		fprintf(stderr, "dvm-run: %s: %s %s: %s %s%s%s\n", security_verdict_name(record->verdict),
			*record->domain ? "domain" : "code", *record->domain ? record->domain : record->jar,
			record->operation, record->target, *record->reason ? ": " : "", record->reason);
}
