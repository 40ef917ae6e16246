// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/explain.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <bpf/bpf.h>
#include <bpf/btf.h>
#include <bpf/libbpf.h>

#include "kmod/spine/core/budget.h"
#include "kmod/spine/core/refusal.h"
#include "tools/lib/keel/cleanup.h"

#define LINES_MAX 65536

struct word {
	const char *word, *text;
};

static const struct word refusals[] = {
#define X(name, word, text) { (word), (text) },
	SPINE_REFUSALS(X)
#undef X
};

static const struct word faults[] = {
#define X(name, word, text) { (word), (text) },
	SPINE_FAULTS(X)
#undef X
};

static const char *meaning(const struct word *words, size_t n, const char *word)
{
	for (size_t i = 0; i < n; i++)
		if (!strcmp(words[i].word, word))
			return words[i].text;
	return "unknown reason; spined may be older than spine.ko";
}

/* ---- where in the source --------------------------------------------------------------------------------------- */

/* The line that an instruction of the translated text comes from, from records in the order of instructions. */
static const struct bpf_line_info *find_line(const struct bpf_line_info *line, uint32_t n, uint32_t at)
{
	const struct bpf_line_info *found = NULL;

	for (uint32_t i = 0; i < n && line[i].insn_off <= at; i++)
		found = &line[i];
	return found;
}

static void say_line(int program, uint32_t at, struct keel_buffer *out)
{
	struct bpf_prog_info info = { 0 }, ask = { 0 };
	const struct bpf_line_info *line;
	uint32_t size = sizeof(info);
	KEEL_AUTO_FREE struct bpf_line_info *lines = NULL;
	struct btf *btf;
	const char *file, *text;

	if (program < 0 || bpf_obj_get_info_by_fd(program, &info, &size) || !info.nr_line_info || !info.btf_id ||
	    info.nr_line_info > LINES_MAX || info.line_info_rec_size != sizeof(*lines))
		return;
	lines = calloc(info.nr_line_info, sizeof(*lines));
	ask.nr_line_info = info.nr_line_info;
	ask.line_info_rec_size = sizeof(*lines);
	ask.line_info = (uintptr_t)lines;
	size = sizeof(ask);
	if (!lines || bpf_obj_get_info_by_fd(program, &ask, &size))
		return;
	line = find_line(lines, ask.nr_line_info, at);
	btf = line ? btf__load_from_kernel_by_id(info.btf_id) : NULL;
	if (!btf)
		return;
	file = btf__name_by_offset(btf, line->file_name_off);
	text = btf__name_by_offset(btf, line->line_off);
	if (file && text) {
		const char *slash = strrchr(file, '/');

		keel_buffer_printf(out, "; %s:%u: %s", slash ? slash + 1 : file, BPF_LINE_INFO_LINE_NUM(line->line_col),
				   text + strspn(text, " \t"));
	}
	btf__free(btf);
}

void explain_refusal(const struct kernel_refusal *refusal, int program, struct keel_buffer *out)
{
	keel_buffer_printf(out, "refused: %s: %s; handler %s", refusal->word,
			   meaning(refusals, KEEL_COUNT(refusals), refusal->word), kernel_event_word(refusal->event));
	if (refusal->event == OSNC_SPINE_ON_AM)
		keel_buffer_printf(out, "/%" PRIu32, refusal->number);
	keel_buffer_printf(out, ", instruction %" PRIu32, refusal->at);
	if (!strcmp(refusal->word, "cost"))
		keel_buffer_printf(out, "; it costs %" PRIu32, refusal->cost);
	say_line(program, refusal->at, out);
}

/* ---- one that is installed ------------------------------------------------------------------------------------- */

static json_int_t count(const json_t *extension, const char *name)
{
	return json_integer_value(json_object_get(json_object_get(extension, "counters"), name));
}

static json_int_t field(const json_t *extension, const char *name)
{
	return json_integer_value(json_object_get(extension, name));
}

/* The first row whose prefix starts the kfunc's name applies. */
static const struct {
	const char *prefix;
	int error;
	const char *text;
} failures[] = {
	{ "spine_region_write", EINVAL, "the range exceeds the packet" },
	{ "spine_region_read", EINVAL, "the range exceeds the packet" },
	{ "spine_region_", EINVAL, "the word is unaligned, or in a frame buffer" },
	{ "spine_region_", ERANGE, "the word is outside the window" },
	{ "spine_region_", ENOENT, "the region does not exist; the host program creates it" },
	{ "spine_send", EINVAL, "it sends a message of the original size, and no packet" },
	{ "spine_send", ENOTCONN, "the extension has no endpoint; declare one with SPINE_OWN" },
	{ "spine_deliver", ENOENT, "no host program has the endpoint" },
	{ "spine_deliver", EACCES, "the key does not match" },
	{ "spine_deliver", ENOSPC, "the host program's ring is full" },
	{ "spine_call", ENOENT, "the callee is removed, quarantined or barred" },
	{ "", EBUSY, "the budget is exhausted" },
	{ "", EBADF, "the handle is unbound, has the wrong type or lacks the right" },
};

static const char *failure_text(const char *call, int error)
{
	for (size_t i = 0; i < KEEL_COUNT(failures); i++)
		if (failures[i].error == error && !strncmp(call, failures[i].prefix, strlen(failures[i].prefix)))
			return failures[i].text;
	return strerror(error);
}

void explain_load(int error, const char *log, bool trusted, struct keel_buffer *out)
{
	/* carry.c has refused, and the object is not at fault. */
	if (error == -ENOTEMPTY) {
		keel_buffer_puts(out, log);
		return;
	}
	/* The missing thing is a variable, a symbol or a type, which the log names. It is never a file. */
	if (error == -ENOENT && *log)
		keel_buffer_printf(out, "cannot load the object:\n%s", log);
	else
		keel_buffer_printf(out, "cannot load the object: %s\n%s", strerror(-error), log);
	if (error == -EPERM)
		keel_buffer_puts(out, "the access policy may forbid a program or map; see policyd's audit file");
	if (!trusted && (strstr(log, "prohibited for !root") || strstr(log, "pointer prohibited")))
		keel_buffer_puts(out,
				 "a tenant's program cannot add a variable to a packet pointer or subtract pointers; "
				 "use bpf_xdp_load_bytes() for a variable offset, and bpf_xdp_get_buff_len() for "
				 "the length");
}

void explain_extension(const json_t *extension, struct keel_buffer *out)
{
	const char *fault = json_string_value(json_object_get(extension, "fault"));
	const char *mode = json_string_value(json_object_get(extension, "on_failure"));
	const bool drops = mode && !strcmp(mode, "drop");
	const json_t *unbounded = kernel_unbounded_handler(extension);
	const char *call = json_string_value(json_object_get(extension, "failed_call"));
	const json_int_t over = count(extension, "over_budget");

	if (json_is_true(json_object_get(extension, "quarantine")))
		keel_buffer_printf(out,
				   "quarantined after %" JSON_INTEGER_FORMAT
				   " faults, the last: %s: %s; %" JSON_INTEGER_FORMAT
				   " packets %s; replace the extension to run it again",
				   field(extension, "faults"), fault,
				   meaning(faults, KEEL_COUNT(faults), fault ? fault : ""),
				   count(extension, "quarantined"), drops ? "were dropped" : "bypassed it");
	else if (over)
		keel_buffer_printf(out,
				   "running, but skipped %" JSON_INTEGER_FORMAT
				   " times because its budget was exhausted: a run costs %" JSON_INTEGER_FORMAT
				   ", and its rate is %" JSON_INTEGER_FORMAT
				   " per millisecond and CPU; those packets %s",
				   over, field(extension, "cost"), field(extension, "rate"),
				   drops ? "were dropped" : "bypassed it");
	else
		keel_buffer_printf(out, "running: %" JSON_INTEGER_FORMAT " runs so far", count(extension, "runs"));
	if (field(extension, "faults") && !json_is_true(json_object_get(extension, "quarantine")))
		keel_buffer_printf(out, "; %" JSON_INTEGER_FORMAT " faults, the last: %s: %s",
				   field(extension, "faults"), fault,
				   meaning(faults, KEEL_COUNT(faults), fault ? fault : ""));
	if (call)
		keel_buffer_printf(out, "; %" JSON_INTEGER_FORMAT " calls failed, the last: %s: %s",
				   count(extension, "failed"), call,
				   failure_text(call, (int)field(extension, "failed_error")));
	if (unbounded)
		keel_buffer_printf(out, "; its run time has no bound, as it is outside the contract (%s)",
				   json_string_value(json_object_get(unbounded, "unbounded")));
}
