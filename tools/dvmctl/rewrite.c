// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl class rewrite: a class file, an archive or a folder, into another of the same kind; an archive also into a folder. */
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/archive/jar_writer.h"
#include "jvm-broker/change/classpath.h"
#include "jvm-broker/change/crew.h"
#include "jvm-broker/change/entry.h"
#include "jvm-broker/change/named.h"
#include "jvm-broker/change/source.h"
#include "tools/dvmctl/command.h"
#include "tools/dvmctl/output.h"
#include "tools/dvmctl/profile.h"
#include "tools/dvmctl/progress.h"
#include "tools/dvmctl/text.h"
#include "tools/lib/keel/cleanup.h"

#define DEPTH_MAX 100 /* folders in folders */

/* What becomes of an entry of an archive */
enum fate { FATE_NOTHING, FATE_COPIED, FATE_PACKED };

/* What is done to an archive, by all hands */
struct task {
	const struct source *source;
	struct archive_writer *writer; /* NULL: into a folder */
	struct output *output;
	const char *folder;
};

/* A worker; the first does what is no archive */
struct job {
	const struct given *given;
	const struct task *task;
	struct job *hands; /* all */
	unsigned hands_n;
	enum fate fate; /* of the entry that was last worked on */
	struct archive_entry entry;
	const void *packed;      /* what it holds */
	struct keel_buffer said; /* to be printed */
	int error;
	struct passes passes;
	struct entry_hand hand;
	uint64_t classes, octets, signatures, entries_refused;
	uint64_t counts[CHANGE_COUNTS_N]; /* of classes that were changed */
	uint64_t outcomes[CHANGE_OUTCOMES_N];
	uint64_t refused[REWRITE_REASONS_N]; /* of outcome REFUSED */
	bool unread;                         /* something could not be read or written, which was told */
};

static void complain(struct job *job, const char *path, int error)
{
	fprintf(stderr, "dvmctl: %s: %s\n", path, strerror(-error));
	job->unread = true;
}

/* ---- one class --------------------------------------------------------------------------------------------------------------------------- */

/* Tells of a class that was left, with its reason; with --json of every class. */
static void tell(struct job *job, const char *path, const char *entry, uint32_t entry_len, const struct change *change)
{
	const bool plain = change->outcome == CHANGE_DONE || change->outcome == CHANGE_NOTHING;
	struct keel_buffer *out = &job->said;

	if (plain && (job->given->quiet || !job->given->json))
		return;
	if (job->given->json) {
		keel_buffer_puts(out, "{\"path\":");
		text_quoted_plain(out, path, strlen(path));
		if (entry) {
			keel_buffer_puts(out, ",\"entry\":");
			text_quoted_plain(out, entry, entry_len);
		}
		keel_buffer_printf(out, ",\"outcome\":\"%s\"", change_counter(change->outcome));
		for (size_t i = 0; i < CHANGE_COUNTS_N; i++)
			keel_buffer_printf(out, ",\"%s\":%" PRIu32, change_count_name(i), change->counts[i]);
		if (change->reason)
			keel_buffer_printf(out, ",\"reason\":\"%s\"", rewrite_reason_counter(change->reason));
		if (change->pass)
			keel_buffer_printf(out, ",\"pass\":\"%s\"", change->pass);
		if (change->axiom)
			keel_buffer_printf(out, ",\"axiom\":\"%s\"", change->axiom);
		keel_buffer_puts(out, "}\n");
	} else {
		keel_buffer_puts(out, path);
		if (entry) {
			keel_buffer_putc(out, '!');
			keel_buffer_append(out, entry, entry_len);
		}
		keel_buffer_printf(out, ": %s (%s)", change_text(change->outcome), change_counter(change->outcome));
		if (change->pass)
			keel_buffer_printf(out, ", %s", change->pass);
		if (change->axiom)
			keel_buffer_printf(out, ": %s", change->axiom);
		if (change->reason)
			keel_buffer_printf(out, ": %s (%s)", rewrite_reason_text(change->reason),
					   rewrite_reason_counter(change->reason));
		keel_buffer_putc(out, '\n');
	}
}

/* Prints what was told. */
static int say(struct job *job)
{
	const size_t len = job->said.len;
	int ret = job->said.failed;

	if (!ret && len && fwrite(job->said.data, 1, len, stdout) != len)
		ret = -EIO;
	keel_buffer_clear(&job->said);
	return ret;
}

static bool chosen(const struct given *given, const char *name)
{
	return (!given->only || !fnmatch(given->only, name, 0)) && (!given->except || fnmatch(given->except, name, 0));
}

/* Has the class gone through the passes, if it is one of those that are chosen. */
static void change(struct job *job, const char *path, const char *entry, uint32_t entry_len,
		   struct entry_content *content)
{
	char *name = entry ? strndup(entry, entry_len) : NULL;
	const bool wanted = (!entry || name) && chosen(job->given, entry ? name : path);
	struct change result;

	free(name);
	if (!wanted)
		return;
	job->classes++;
	job->octets += content->size;
	result = entry_change(&job->hand, content);
	for (size_t i = 0; i < CHANGE_COUNTS_N && result.outcome == CHANGE_DONE; i++)
		job->counts[i] += result.counts[i];
	job->outcomes[result.outcome]++;
	if (result.outcome == CHANGE_REFUSED)
		job->refused[result.reason]++;
	tell(job, path, entry, entry_len, &result);
}

static bool is_class_name(const char *name, size_t len)
{
	return len > 6 && !memcmp(name + len - 6, ".class", 6);
}

/* ---- archives ---------------------------------------------------------------------------------------------------------------------------- */

static void refuse(struct job *job, const struct archive_entry *e, enum archive_reason reason)
{
	fprintf(stderr, "dvmctl: %s!%.*s: %s (%s)\n", job->task->source->path, (int)e->name_len, e->name,
		archive_reason_text(reason), archive_reason_counter(reason));
	job->entries_refused++;
}

/* One entry, for a jar or below a folder */
static void work_on(struct job *job, const struct archive_entry *e)
{
	const struct task *task = job->task;
	const bool is_class = is_class_name(e->name, e->name_len);
	struct entry_content content;
	enum archive_reason reason;
	struct archive_part part;

	archive_part(&task->source->archive, e, &part);
	job->hand.passes.release = part.release > job->passes.release ? part.release : job->passes.release;
	job->fate = FATE_COPIED;
	if (task->writer && !is_class)
		return;
	reason = entry_read(&job->hand, &task->source->archive, e, &content);
	if (reason) {
		job->fate = FATE_NOTHING;
		refuse(job, e, reason);
		return;
	}
	if (is_class)
		change(job, task->source->path, e->name, e->name_len, &content);
	if (!task->writer) {
		job->fate = FATE_NOTHING;
		job->error = output_below(task->folder, e->name, e->name_len, content.octets, content.size);
	} else if (content.changed) {
		job->fate = FATE_PACKED;
		job->error = entry_pack(&job->hand, e, &content, &job->entry, &job->packed);
	}
}

static bool begins(const struct archive_entry *e, const char *with)
{
	return e->name_len >= strlen(with) && !memcmp(e->name, with, strlen(with));
}

/* An image has its folders as entries, too; what they hold are places in the image. */
static bool is_folder(const struct archive *a, const struct archive_entry *e)
{
	return a->kind == ARCHIVE_JIMAGE ? begins(e, "/modules") || begins(e, "/packages") : archive_entry_is_folder(e);
}

/* All entries but signatures, which hold no longer, and those that are refused */
static void work(void *hand, size_t i)
{
	struct job *job = hand;
	const struct archive *archive = &job->task->source->archive;
	const struct archive_entry *e = &archive->entries[i];
	struct archive_part part;

	job->fate = FATE_NOTHING;
	archive_part(archive, e, &part);
	if (e->reason)
		refuse(job, e, e->reason);
	else if (part.role == ARCHIVE_ROLE_SIGNATURE)
		job->signatures++;
	else if (job->task->writer || !is_folder(archive, e))
		work_on(job, e);
}

static int put(void *hand, size_t i)
{
	struct job *job = hand;
	const struct task *task = job->task;
	int ret = say(job) ?: job->error;

	if (!ret && job->fate == FATE_COPIED)
		ret = archive_writer_copy(task->writer, &task->source->archive, &task->source->archive.entries[i]);
	else if (!ret && job->fate == FATE_PACKED)
		ret = archive_writer_put(task->writer, &job->entry, job->packed);
	return ret ?: task->output ? output_flush(task->output) : 0;
}

static int entries_into(struct job *job, const struct source *source, struct archive_writer *writer,
			struct output *output, const char *folder)
{
	const struct task task = { source, writer, output, folder };
	const struct crew crew = { job->hands, sizeof(*job), job->hands_n, work, put, progress_watch };

	for (unsigned i = 0; i < job->hands_n; i++) {
		job->hands[i].task = &task;
		job->hands[i].error = 0;
	}
	return crew_run(&crew, source->archive.n);
}

static bool has_suffix(const char *path, const char *suffix)
{
	const size_t len = strlen(path), n = strlen(suffix);

	return len >= n && !strcmp(path + len - n, suffix);
}

static int archive_into(struct job *job, const struct source *source, const char *to)
{
	const bool jmod = source->archive.kind == ARCHIVE_JMOD;
	KEEL_CLEANUP(archive_writer_free) struct archive_writer writer;
	KEEL_CLEANUP(output_close) struct output output;
	int ret;

	if (source->archive.kind == ARCHIVE_JIMAGE ||
	    !(has_suffix(to, ".jar") || has_suffix(to, ".zip") || has_suffix(to, ".jmod"))) {
		output = (struct output){ .fd = -1 };
		archive_writer_init(&writer, &output.octets, false);
		return entries_into(job, source, NULL, NULL, to);
	}
	ret = output_open(&output, to);
	archive_writer_init(&writer, &output.octets, jmod);
	if (!ret)
		ret = archive_writer_copy_prefix(&writer, &source->archive);
	if (!ret)
		ret = entries_into(job, source, &writer, &output, NULL);
	if (!ret)
		ret = archive_writer_end(&writer);
	if (!ret)
		ret = output_flush(&output);
	return ret ?: output_commit(&output, to);
}

/* ---- files and folders --------------------------------------------------------------------------------------------------------------------- */

static int file_into(struct job *job, const char *from, const char *to)
{
	KEEL_CLEANUP(sources_free) struct sources sources;
	struct entry_content content;
	const struct source *source;
	int ret;

	sources_init(&sources, NULL, progress_complain);
	ret = sources_add(&sources, from);
	if (ret)
		return ret;
	if (!sources.n) {
		/* which was complained about */
		job->unread = true;
		return 0;
	}
	source = &sources.list[0];
	if (source->is_archive)
		return archive_into(job, source, to);
	keel_arena_reset(&job->hand.arena);
	job->hand.passes.release = job->passes.release;
	content = (struct entry_content){ source->data, source->size, false };
	change(job, from, NULL, 0, &content);
	ret = output_file(to, content.octets, content.size);
	return say(job) ?: ret;
}

static int no_dots(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..");
}

static int copy_file(const char *from, const char *to)
{
	const uint8_t *data;
	size_t size;
	int ret = source_map(from, &data, &size);

	if (ret)
		return ret;
	ret = output_file(to, data, size);
	source_unmap(data, size);
	return ret;
}

static void path_into(struct job *job, const char *from, const char *to, unsigned depth);

static int folder_into(struct job *job, const char *from, const char *to, unsigned depth)
{
	struct dirent **names;
	int n, ret = 0;

	if (depth > DEPTH_MAX)
		return -ELOOP;
	if (mkdir(to, 0777) && errno != EEXIST) {
		complain(job, to, -errno);
		return 0;
	}
	n = scandir(from, &names, no_dots, alphasort);
	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		char *a = NULL, *b = NULL;

		if (!ret && (asprintf(&a, "%s/%s", from, names[i]->d_name) < 0 ||
			     asprintf(&b, "%s/%s", to, names[i]->d_name) < 0))
			ret = -ENOMEM;
		if (!ret)
			path_into(job, a, b, depth + 1);
		free(a);
		free(b);
		free(names[i]);
	}
	free(names);
	return ret;
}

static bool is_archive_name(const char *path)
{
	return has_suffix(path, ".jar") || has_suffix(path, ".zip") || has_suffix(path, ".jmod");
}

/* It may lie in the folder that is read. */
static bool is_output(const struct job *job, const struct stat *folder)
{
	struct stat st;

	return !stat(job->given->output, &st) && st.st_dev == folder->st_dev && st.st_ino == folder->st_ino;
}

/* depth 0: an operand, which is opened whatever its name is; below a folder links are not followed */
static void path_into(struct job *job, const char *from, const char *to, unsigned depth)
{
	struct stat st;
	int ret;

	if ((depth ? lstat(from, &st) : stat(from, &st)))
		ret = -errno;
	else if (S_ISDIR(st.st_mode))
		ret = depth && is_output(job, &st) ? 0 : folder_into(job, from, to, depth);
	else if (!S_ISREG(st.st_mode))
		return;
	else if (!depth || is_class_name(from, strlen(from)) || is_archive_name(from))
		ret = file_into(job, from, to);
	else
		ret = copy_file(from, to);
	if (ret)
		complain(job, from, ret);
}

/* ---- summary --------------------------------------------------------------------------------------------------------------------------------- */

static int finish(const struct job *job)
{
	const bool json = job->given->json;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;
	uint64_t bad = job->entries_refused;

	keel_buffer_init(&out, 0);
	keel_buffer_printf(&out,
			   json ? "{\"summary\":true,\"classes\":%" PRIu64 ",\"octets\":%" PRIu64
				  ",\"signatures\":%" PRIu64 ",\"entries_refused\":%" PRIu64
				: "%" PRIu64 " classes, %" PRIu64 " bytes; %" PRIu64 " signatures dropped, %" PRIu64
				  " entries refused",
			   job->classes, job->octets, job->signatures, job->entries_refused);
	for (size_t i = 0; i < CHANGE_COUNTS_N; i++)
		keel_buffer_printf(&out, json ? ",\"%s\":%" PRIu64 : ", %s %" PRIu64, change_count_name(i),
				   job->counts[i]);
	for (size_t i = 0; i < CHANGE_OUTCOMES_N; i++) {
		bad += i <= CHANGE_NOTHING ? 0 : job->outcomes[i];
		keel_buffer_printf(&out, json ? ",\"%s\":%" PRIu64 : ", %s %" PRIu64, change_counter(i),
				   job->outcomes[i]);
	}
	for (size_t i = 1; i < REWRITE_REASONS_N; i++)
		if (job->refused[i])
			keel_buffer_printf(&out, json ? ",\"reason_%s\":%" PRIu64 : ", reason %s %" PRIu64,
					   rewrite_reason_counter(i), job->refused[i]);
	keel_buffer_puts(&out, json ? "}\n" : "\n");
	if (!keel_buffer_text(&out) || fputs(keel_buffer_text(&out), stdout) == EOF || fflush(stdout)) {
		fprintf(stderr, "dvmctl: %s\n", strerror(EIO));
		return EXIT_UNREAD;
	}
	return job->unread ? EXIT_UNREAD : bad ? EXIT_REFUSED : EXIT_DONE;
}

static int usage(const char *text)
{
	fprintf(stderr, "dvmctl: class rewrite: %s\n", text);
	return EXIT_USAGE;
}

/* Makes hands with the same passes. 0 or -ENOMEM; what there is must be freed in any case. */
static int take_hands(struct job *first, struct classpath *classpath)
{
	first->hands_n = crew_hands(first->given->jobs);
	first->hands = calloc(first->hands_n, sizeof(*first));
	if (!first->hands)
		return -ENOMEM;
	for (unsigned i = 0; i < first->hands_n; i++) {
		struct job *hand = &first->hands[i];

		*hand = *first;
		keel_buffer_init(&hand->said, 0);
		if (classpath)
			hand->passes.scratch = classpath_scratch(classpath);
		if (entry_hand_init(&hand->hand, &hand->passes) || (classpath && !hand->passes.scratch)) {
			first->hands_n = i + 1;
			return -ENOMEM;
		}
	}
	return 0;
}

/* Frees hands, and adds up what they have counted. */
static void give_hands(struct job *sum)
{
	for (unsigned i = 0; sum->hands && i < sum->hands_n; i++) {
		struct job *hand = &sum->hands[i];

		sum->classes += hand->classes;
		sum->octets += hand->octets;
		sum->signatures += hand->signatures;
		sum->entries_refused += hand->entries_refused;
		sum->unread |= hand->unread;
		for (size_t k = 0; k < CHANGE_COUNTS_N; k++)
			sum->counts[k] += hand->counts[k];
		for (size_t k = 0; k < CHANGE_OUTCOMES_N; k++)
			sum->outcomes[k] += hand->outcomes[k];
		for (size_t k = 0; k < REWRITE_REASONS_N; k++)
			sum->refused[k] += hand->refused[k];
		entry_hand_free(&hand->hand);
		keel_buffer_free(&hand->said);
	}
	free(sum->hands);
}

int run_class_rewrite(const struct given *given, char **operands, int n)
{
	KEEL_AUTO_FREE char *entry = NULL, *exit = NULL, *guard = NULL;
	struct job job = { .given = given,
			   .passes.verify_each = given->verify_each,
			   .passes.failing = given->failing,
			   .passes.meter = given->meter,
			   .passes.certify = given->certify };
	const bool has_classpath = given->class_path || (given->guard && given->calls);
	struct classpath classpath;
	char package[REWRITE_PACKAGE_MAX + 1];
	int ret;

	if (n != 1 || !given->output)
		return usage("exactly one PATH and --output are required");
	if (named_hook(given->entry_hook, given->told, &entry, &job.passes.hooks.entry) ||
	    named_hook(given->exit_hook, given->told, &exit, &job.passes.hooks.exit) ||
	    named_hook(given->guard, given->told, &guard, &job.passes.guards.hook))
		return usage("invalid hook: use CLASS.METHOD");
	if (named_package(given->runtime, package))
		return usage("the --runtime package name is too long");
	ret = profile_release(given, &job.passes.release);
	if (ret)
		return EXIT_USAGE;
	job.passes.runtime = package;
	job.passes.guards.wanted = named_call;
	job.passes.guards.arg = (void *)given->calls;
	if (has_classpath) {
		if (classpath_open(given->class_path ?: "", job.passes.release, operands, n, progress_complain,
				   &classpath))
			return EXIT_UNREAD;
		job.passes.hierarchy = &classpath.universe;
		job.passes.universe = given->class_path ? job.passes.hierarchy : NULL;
	}
	ret = take_hands(&job, has_classpath ? &classpath : NULL);
	if (ret)
		complain(&job, operands[0], ret);
	else
		path_into(&job.hands[0], operands[0], given->output, 0);
	give_hands(&job);
	if (has_classpath)
		classpath_free(&classpath);
	return finish(&job);
}
