// SPDX-License-Identifier: GPL-2.0-or-later
/* From the spool to the node. Each message is read and submitted by a process of its user. */
#include <err.h>
#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <pwd.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/sendmail/record.h"
#include "tools/sendmail/spool.h"

#define PASS_SECONDS 2
#define TURN_MS 2000                /* of a user in one pass */
#define CPU_SECONDS 2               /* of an attempt, */
#define CPU_SECOND_BYTES (4u << 20) /* and one more for each of these */
#define RETRY_MAX_SECONDS 300
#define GIVE_UP_SECONDS (5 * 86400)
#define PARTIAL_SECONDS 600 /* after which its receiver must have died */
#define ENTRY_FD 3
#define NO_GROUP 65534

/* The exit status of a user's process. Any other means DELIVERY_DEFERRED. */
enum delivery_result {
	DELIVERY_SETTLED,
	DELIVERY_DEFERRED = 100,
	DELIVERY_NODE_DOWN,
	DELIVERY_INVALID,
	DELIVERY_UNRETURNED, /* only failures are left, and the node has refused every notice of them */
	DELIVERY_ABORTED,    /* the process has failed, and so cannot return the message either */
	DELIVERY_UNOPENED,   /* no process has run */
};

struct delivery {
	struct job job;
	const char *name;
	bool is_expired;
	struct keel_buffer record, offsets;
	struct keel_buffer failures; /* lines for the notice */
};

static int64_t entry_arrival(const struct spool_entry *entry)
{
	return (int64_t)(entry->time_us / 1000000);
}

/* ---- as the user ---- */

/* Only a reply of the node ends the attempts, so an outage of any length loses nothing. */
static bool outcome_is_failure(const struct delivery *delivery, const struct smtp_outcome *outcome)
{
	if (outcome_is_open(outcome))
		return delivery->is_expired && outcome->code;
	return outcome->fate == SMTP_FATE_REFUSED;
}

static void notice_compose(const struct delivery *delivery, const char *to, bool has_body, struct draft *notice)
{
	struct draft original = { .header = delivery->job.draft.header };
	struct author author = delivery->job.author;

	author.domain = "localhost";
	if (has_body)
		original.body = delivery->job.draft.body;
	keel_buffer_printf(&notice->header,
			   "To: <%s>\r\nSubject: Undelivered mail\r\nAuto-Submitted: auto-replied\r\n"
			   "MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=\"%s\"\r\n",
			   to, delivery->name);
	keel_buffer_printf(
		&notice->body,
		"--%s\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n"
		"A message of uid %u has waited in the spool of porcupine-sendmail, and was not sent to:\r\n\r\n",
		delivery->name, (unsigned)getuid());
	keel_buffer_append(&notice->body, delivery->failures.data, delivery->failures.len);
	keel_buffer_printf(&notice->body, "\r\n--%s\r\nContent-Type: %s\r\n\r\n", delivery->name,
			   has_body ? "message/rfc822" : "text/rfc822-headers");
	draft_compose(&original, &author, &notice->body);
	keel_buffer_printf(&notice->body, "\r\n--%s--\r\n", delivery->name);
}

static enum smtp_fate notice_send(const struct delivery *delivery, const char *to, bool has_body)
{
	KEEL_CLEANUP(job_exit) struct job notice = { .socket = delivery->job.socket };

	job_set_sender(&notice, "");
	keel_buffer_append(&notice.recipients, to, strlen(to) + 1);
	notice_compose(delivery, to, has_body, &notice.draft);
	if (notice.recipients.failed || notice.draft.header.failed || notice.draft.body.failed)
		return SMTP_FATE_LATER;
	if (job_attempt(&notice, 0))
		return SMTP_FATE_LATER;
	return outcome_is_failure(delivery, job_outcomes(&notice)) ? SMTP_FATE_REFUSED : job_outcomes(&notice)->fate;
}

/* The caller is gone, so a notice replaces the exit status. The failures are settled if that is taken. */
static enum smtp_fate failures_report(const struct delivery *delivery)
{
	const struct job *job = &delivery->job;
	const char *const readers[] = { job->sender, "postmaster" };
	enum smtp_fate fate = SMTP_FATE_REFUSED;

	if (job->dsn.notify && !(job->dsn.notify & SMTP_NOTIFY_FAILURE))
		return SMTP_FATE_TAKEN;
	for (size_t i = !*job->sender; i < KEEL_COUNT(readers) && fate == SMTP_FATE_REFUSED; i++) {
		if (job->dsn.ret != SMTP_RET_HDRS)
			fate = notice_send(delivery, readers[i], true);
		/* The message may be too large. */
		if (fate == SMTP_FATE_REFUSED)
			fate = notice_send(delivery, readers[i], false);
	}
	return fate;
}

/* Marks the recipients that need no further attempt. Returns true if that is all of them. */
static bool recipients_settle(const struct delivery *delivery, bool with_failures)
{
	const size_t *offsets = (const size_t *)(const void *)delivery->offsets.data;
	size_t open = 0;

	for (size_t i = 0; i < delivery->offsets.len / sizeof(*offsets); i++) {
		const struct smtp_outcome *outcome = &job_outcomes(&delivery->job)[i];
		const bool is_returned = with_failures && outcome_is_failure(delivery, outcome);

		if (outcome->fate != SMTP_FATE_TAKEN && !is_returned)
			open++;
		else if (keel_disk_pwrite(ENTRY_FD, &(char){ RECORD_SETTLED }, 1, (off_t)offsets[i]))
			warnx("%s: cannot record a delivery, which may be repeated", delivery->name);
	}
	fdatasync(ENTRY_FD);
	return !open;
}

static bool recipients_are_deferred(const struct delivery *delivery)
{
	for (size_t i = 0; i < delivery->job.outcomes.len / sizeof(struct smtp_outcome); i++) {
		const struct smtp_outcome *outcome = &job_outcomes(&delivery->job)[i];

		if (outcome_is_open(outcome) && !outcome_is_failure(delivery, outcome))
			return true;
	}
	return false;
}

static void outcomes_note(struct delivery *delivery)
{
	const struct smtp_outcome *outcome = job_outcomes(&delivery->job);

	for (const char *recipient = NULL; (recipient = job_recipient_next(&delivery->job, recipient)); outcome++) {
		if (outcome->fate == SMTP_FATE_TAKEN)
			continue;
		warnx("%s: not sent to %s: %s %s", delivery->name, recipient, outcome->status, outcome->text);
		if (outcome_is_failure(delivery, outcome))
			keel_buffer_printf(&delivery->failures, "%s: %s %s\r\n", recipient, outcome->status,
					   outcome->text);
	}
}

/* The end of the process frees the memory. */
static enum delivery_result delivery_run(struct delivery *delivery)
{
	int ret = keel_disk_read_fd(ENTRY_FD, &delivery->record);
	enum smtp_fate notice;

	if (!ret)
		ret = record_decode(&delivery->record, &delivery->job, &delivery->offsets);
	if (ret) {
		warnx("%s: cannot read the entry: %s", delivery->name, strerror(-ret));
		return ret == -EBADMSG ? DELIVERY_INVALID : DELIVERY_ABORTED;
	}
	if (!delivery->job.recipients.len)
		return DELIVERY_SETTLED;
	ret = job_attempt(&delivery->job, 0);
	if (socket_is_down(ret))
		return DELIVERY_NODE_DOWN;
	if (ret) {
		job_warn(&delivery->job, ret);
		return ret == -ENOMEM ? DELIVERY_ABORTED : DELIVERY_DEFERRED;
	}
	outcomes_note(delivery);
	if (recipients_settle(delivery, false))
		return DELIVERY_SETTLED;
	if (!delivery->failures.len)
		return DELIVERY_DEFERRED;
	notice = failures_report(delivery);
	if (notice == SMTP_FATE_REFUSED && !recipients_are_deferred(delivery))
		return DELIVERY_UNRETURNED;
	if (notice != SMTP_FATE_TAKEN)
		return DELIVERY_DEFERRED;
	return recipients_settle(delivery, true) ? DELIVERY_SETTLED : DELIVERY_DEFERRED;
}

static bool groups_set(uid_t uid)
{
	const struct passwd *user = getpwuid(uid);

	if (!user)
		return !setgid(NO_GROUP) && !setgroups(0, NULL);
	return !setgid(user->pw_gid) && !initgroups(user->pw_name, user->pw_gid);
}

/* Leaves the process the rights of the user, and the one entry. */
static bool user_become(const struct spool_entry *entry, int fd)
{
	const uid_t uid = (uid_t)entry->uid;

	if (dup2(fd, ENTRY_FD) < 0)
		return false;
	closefrom(ENTRY_FD + 1);
	if (uid == geteuid())
		return true;
	return groups_set(uid) && !setuid(uid) && !prctl(PR_SET_DUMPABLE, 0);
}

/* The user has written the entry, and may have made it costly to parse. */
static void cpu_limit(const struct spool_entry *entry)
{
	const struct itimerval limit = { .it_value.tv_sec = CPU_SECONDS + (time_t)(entry->size / CPU_SECOND_BYTES) };

	setitimer(ITIMER_PROF, &limit, NULL);
}

/* ---- as the service ---- */

/* The last attempt of an entry whose file does not take the time. */
struct attempt {
	char name[NAME_MAX]; /* "" in a free slot */
	time_t time;
};

struct service {
	int directory;
	const char *node;
	struct keel_buffer unmoved;  /* of char[NAME_MAX]: abandoned entries whose renaming has failed */
	struct keel_buffer attempts; /* of struct attempt */
};

static enum delivery_result entry_deliver(const struct service *service, const struct spool_entry *entry,
					  const char *name, bool is_expired)
{
	KEEL_AUTO_CLOSE int fd = openat(service->directory, name, O_RDWR | O_CLOEXEC);
	int status;
	pid_t pid;

	if (fd < 0) {
		warn("%s: cannot open the entry", name);
		return DELIVERY_UNOPENED;
	}
	pid = fork();
	if (!pid) {
		struct delivery delivery = { .job.socket = service->node, .name = name, .is_expired = is_expired };

		if (!user_become(entry, fd)) {
			warn("%s: cannot become uid %" PRIu64, name, entry->uid);
			_exit(DELIVERY_ABORTED);
		}
		cpu_limit(entry);
		_exit(delivery_run(&delivery));
	}
	if (pid < 0 || waitpid(pid, &status, WUNTRACED) < 0) {
		warn("%s: cannot run a process", name);
		return DELIVERY_DEFERRED;
	}
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF)
		warnx("%s: the delivery has exceeded its CPU time", name);
	else
		warnx("%s: a signal has stopped the delivery", name);
	/* The user may stop the process, which must not delay the mail of others. */
	if (WIFSTOPPED(status) && !kill(pid, SIGKILL))
		waitpid(pid, NULL, 0);
	return DELIVERY_ABORTED;
}

/* The file's time is that of the last attempt. The pause is the entry's age at that time, and so doubles. */
static bool entry_is_due(const struct spool_entry *entry, const struct stat *status)
{
	const int64_t now = time(NULL), last = status->st_mtime;

	return now < last || now - last >= MIN(last - entry_arrival(entry), RETRY_MAX_SECONDS);
}

/* By the previous attempt, since the first after a long outage may meet a node that is still starting. */
static bool entry_is_expired(const struct spool_entry *entry, const struct stat *status)
{
	return status->st_mtime - entry_arrival(entry) >= GIVE_UP_SECONDS;
}

/* Returns the cause for which the attempts end, or NULL. */
static const char *result_cause(enum delivery_result result, bool is_expired)
{
	if (result == DELIVERY_INVALID)
		return "the file is damaged";
	if (result == DELIVERY_UNRETURNED)
		return "the node has refused the message, and also its return";
	if (result == DELIVERY_ABORTED && is_expired)
		return "each attempt has failed for 5 days";
	if (result == DELIVERY_UNOPENED && is_expired)
		return "the file cannot be opened";
	return NULL;
}

static char *unmoved_find(const struct service *service, const char *name)
{
	for (size_t at = 0; at < service->unmoved.len; at += NAME_MAX)
		if (!strcmp((char *)service->unmoved.data + at, name))
			return (char *)service->unmoved.data + at;
	return NULL;
}

static struct attempt *attempt_find(const struct service *service, const char *name)
{
	struct attempt *attempts = (void *)service->attempts.data;

	for (size_t i = 0; i < service->attempts.len / sizeof(*attempts); i++)
		if (!strcmp(attempts[i].name, name))
			return &attempts[i];
	return NULL;
}

static void attempt_forget(struct service *service, const char *name)
{
	struct attempt *attempt = attempt_find(service, name);

	if (attempt)
		*attempt->name = '\0';
}

/* Without the time, the entry would be due in every pass. */
static void attempt_record(struct service *service, const char name[NAME_MAX])
{
	struct attempt next = { .time = time(NULL) }, *slot = attempt_find(service, name);

	if (!utimensat(service->directory, name, NULL, 0)) {
		attempt_forget(service, name);
		return;
	}
	if (!slot) {
		warn("%s: cannot set the time of the entry", name);
		slot = attempt_find(service, "");
	}
	memcpy(next.name, name, NAME_MAX);
	if (slot)
		*slot = next;
	else
		keel_buffer_append(&service->attempts, &next, sizeof(next));
}

/* Returns false if the entry keeps its name. */
static bool entry_set_aside(struct service *service, struct spool_entry *entry, const char name[NAME_MAX])
{
	const int ret = spool_entry_move(service->directory, entry, SPOOL_INVALID);
	char *unmoved = unmoved_find(service, name);

	if (!ret) {
		warnx("%s: the attempts have ended, and the file has the suffix .invalid", name);
		/* An administrator may remove the suffix for another attempt. */
		if (unmoved)
			*unmoved = '\0';
		attempt_forget(service, name);
		return true;
	}
	warnx("%s: cannot rename the entry: %s", name, strerror(-ret));
	/* Otherwise each later pass would repeat the notices. */
	if (!unmoved)
		keel_buffer_append(&service->unmoved, name, NAME_MAX);
	return false;
}

/* Returns true if the node is down. */
static bool entry_review(struct service *service, struct spool_entry *entry)
{
	enum delivery_result result = DELIVERY_DEFERRED;
	char name[NAME_MAX] = "";
	struct stat status = { 0 };
	const struct attempt *attempt;
	bool is_abandoned;

	spool_entry_name(entry, name);
	if (entry->stage == SPOOL_PARTIAL && time(NULL) - entry_arrival(entry) >= PARTIAL_SECONDS)
		unlinkat(service->directory, name, 0);
	if (entry->stage != SPOOL_WHOLE)
		return false;
	/* After any other error the entry is due, and the attempt reports the cause. */
	if (fstatat(service->directory, name, &status, 0) && errno == ENOENT)
		return false;
	attempt = attempt_find(service, name);
	if (attempt)
		status.st_mtime = attempt->time;
	if (!entry_is_due(entry, &status))
		return false;
	is_abandoned = unmoved_find(service, name) != NULL;
	if (!is_abandoned) {
		bool is_expired = entry_is_expired(entry, &status);
		const char *cause;

		result = entry_deliver(service, entry, name, is_expired);
		/* Such a file may not take the time of an attempt either, and a restart forgets that time. */
		if (result == DELIVERY_UNOPENED)
			is_expired = time(NULL) - entry_arrival(entry) >= GIVE_UP_SECONDS;
		cause = result_cause(result, is_expired);
		is_abandoned = cause && spool_notice_send(entry, cause, service->node, is_expired);
	}
	if (is_abandoned && entry_set_aside(service, entry, name))
		return false;
	if (result == DELIVERY_SETTLED) {
		unlinkat(service->directory, name, 0);
		attempt_forget(service, name);
	} else if (result != DELIVERY_NODE_DOWN) {
		attempt_record(service, name);
	}
	return result == DELIVERY_NODE_DOWN;
}

/* Returns true if mail waits for a node that is down. */
static bool entries_review(struct service *service)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	const int ret = spool_list(service->directory, &entries);
	uint64_t turn_end_ms = 0;

	if (ret)
		warnx("cannot list the spool: %s", strerror(-ret));
	for (size_t at = 0; at < entries.len; at += sizeof(struct spool_entry)) {
		struct spool_entry *entry = (void *)(entries.data + at);
		const uint64_t now_ms = keel_clock_ms(CLOCK_MONOTONIC);

		if (!at || entry[-1].uid != entry->uid)
			turn_end_ms = now_ms + TURN_MS;
		/* The rest of this user's mail waits for the next pass, so that it cannot delay that of others. */
		if (now_ms >= turn_end_ms)
			continue;
		if (entry_review(service, entry))
			return true;
	}
	return false;
}

void spool_deliver(int directory, const char *node)
{
	struct service service = { directory, node };

	for (bool was_down = false;; sleep(PASS_SECONDS)) {
		const bool is_down = entries_review(&service);

		if (is_down && !was_down)
			warnx("mail waits in the spool until porcupined listens on %s (sendmail.listen)", node);
		was_down = is_down;
	}
}
