// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl class explain: what is wrong with a class, and where in its code; what it leaves for other classes to decide. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/discharge/discharge.h"
#include "tools/dvmctl/progress.h"
#include "tools/dvmctl/profile.h"
#include "tools/dvmctl/state.h"
#include "tools/dvmctl/sweep.h"
#include "tools/dvmctl/text.h"
#include "tools/lib/keel/cleanup.h"

#define BEFORE 4 /* instructions shown before the one that is wrong */
#define AFTER 3

struct job {
	const struct given *given;
	struct profile *profile;
};

struct counts {
	struct universe_scratch *scratch; /* a worker's own */
	uint64_t explained, refused;
};

static void sum(void *into, const void *state)
{
	const struct counts *from = state;
	struct counts *to = into;

	to->explained += from->explained;
	to->refused += from->refused;
}

/* ---- code -------------------------------------------------------------------------------------------------------------------------------- */

static void put_operands(struct keel_buffer *out, const struct classfile *c, const uint8_t *code, uint32_t pc,
			 uint32_t n)
{
	const uint8_t *at = code + pc;

	switch (classfile_opcode_operands[at[0]]) {
	case CLASSFILE_OPERANDS_LDC:
	case CLASSFILE_OPERANDS_CONSTANT:
	case CLASSFILE_OPERANDS_INTERFACE:
	case CLASSFILE_OPERANDS_INVOKEDYNAMIC:
	case CLASSFILE_OPERANDS_MULTIARRAY:
		keel_buffer_putc(out, ' ');
		text_constant(out, c, n == 2 ? at[1] : classfile_u16(at + 1));
		break;
	case CLASSFILE_OPERANDS_BRANCH:
		keel_buffer_printf(out, " to %" PRId32, (int32_t)pc + classfile_s16(at + 1));
		break;
	case CLASSFILE_OPERANDS_BRANCH_WIDE:
		keel_buffer_printf(out, " to %" PRId64, (int64_t)pc + classfile_s32(at + 1));
		break;
	case CLASSFILE_OPERANDS_BYTE:
		keel_buffer_printf(out, " %d", (int8_t)at[1]);
		break;
	case CLASSFILE_OPERANDS_SHORT:
		keel_buffer_printf(out, " %d", classfile_s16(at + 1));
		break;
	case CLASSFILE_OPERANDS_LOCAL:
	case CLASSFILE_OPERANDS_ARRAY:
		keel_buffer_printf(out, " %u", at[1]);
		break;
	case CLASSFILE_OPERANDS_INCREMENT:
		keel_buffer_printf(out, " %u by %d", at[1], (int8_t)at[2]);
		break;
	default:
		break;
	}
}

static void put_instruction(struct keel_buffer *out, const struct classfile *c, const struct classfile_code *code,
			    uint32_t pc, uint32_t n, bool wrong)
{
	const uint8_t opcode = code->octets[pc];

	keel_buffer_printf(out, "    %s %5" PRIu32 ": ", wrong ? "->" : "  ", pc);
	if (opcode == CLASSFILE_OP_WIDE)
		keel_buffer_printf(out, "wide %s %u", classfile_opcode_name[code->octets[pc + 1]],
				   classfile_u16(code->octets + pc + 2));
	else
		keel_buffer_puts(out, classfile_opcode_name[opcode]);
	if (opcode != CLASSFILE_OP_WIDE)
		put_operands(out, c, code->octets, pc, n);
	keel_buffer_putc(out, '\n');
}

/* The instructions around bci; those that cannot be read are not shown. */
static void put_code(struct keel_buffer *out, const struct classfile *c, unsigned method, uint32_t bci)
{
	uint32_t before[BEFORE] = { 0 }, seen = 0, from, n, after = 0;
	struct classfile_code code;

	if (classfile_code_read(c, &c->methods[method], &code) || bci >= code.len)
		return;
	for (uint32_t pc = 0; pc < bci; pc += n, seen++) {
		n = classfile_instruction_length(code.octets, pc, code.len);
		if (!n)
			return;
		before[seen % BEFORE] = pc;
	}
	from = !seen ? 0 : before[seen < BEFORE ? 0 : seen % BEFORE];
	for (uint32_t pc = from; pc < code.len && after <= AFTER; pc += n) {
		n = classfile_instruction_length(code.octets, pc, code.len);
		if (!n)
			return;
		put_instruction(out, c, &code, pc, n, pc == bci);
		after += pc >= bci;
	}
}

/* ---- one class ----------------------------------------------------------------------------------------------------------------------------- */

static void put_failure(struct keel_buffer *out, const struct classfile *c, const struct discharge_failure *e,
			const struct verify_watch *state)
{
	keel_buffer_printf(out, "  %s at %s time", e->error + strlen("java/lang/"),
			   e->phase == VERIFY_DEFINE ? "load" : "link");
	if (e->method != VERIFY_NOWHERE) {
		keel_buffer_puts(out, ", in ");
		text_escaped(out, classfile_utf8(c, c->methods[e->method].name));
		text_escaped(out, classfile_utf8(c, c->methods[e->method].descriptor));
	}
	if (e->bci >= 0)
		keel_buffer_printf(out, " at %" PRId32, e->bci);
	keel_buffer_printf(out, ":\n  %s (%s, JVMS %s).\n", verify_axiom_text(e->axiom), verify_axiom_name(e->axiom),
			   verify_axiom_clause(e->axiom));
	if (e->culprit.len) {
		keel_buffer_puts(out, discharge_is_missing(e)
					      ? "  The class path lacks this class or one of its supertypes: "
					      : "  The check fails for class ");
		text_escaped(out, e->culprit);
		keel_buffer_puts(out, ".\n");
	}
	if (e->method == VERIFY_NOWHERE)
		return;
	/* where it was found: the error itself may have no place, or that of a branch's target */
	if (state && state->before.bci >= 0)
		put_code(out, c, e->method, (uint32_t)state->before.bci);
	else if (e->bci >= 0)
		put_code(out, c, e->method, (uint32_t)e->bci);
	if (state)
		state_text(out, state);
}

static void put_obligation(struct keel_buffer *out, const struct verify_obligation *o)
{
	/* before 'from', or 'to' if there is none; behind 'from' */
	static const char *const texts[][2] = {
		[VERIFY_EXTENDS] = { "can be extended: ", "" },
		[VERIFY_IMPLEMENTS] = { "can be implemented: ", "" },
		[VERIFY_OVERRIDES] = { "declares or inherits no final method that this class overrides: ", "" },
		[VERIFY_LOADS] = { "can be loaded: ", "" },
		[VERIFY_ASSIGNABLE] = { "is an interface or a superclass of ", ": " },
		[VERIFY_PROTECTED_FIELD] = { "has no protected field that is inaccessible through ", ": " },
		[VERIFY_PROTECTED_METHOD] = { "has no protected method that is inaccessible through ", ": " },
		[VERIFY_INTERFACE] = { "is an interface: ", "" },
		[VERIFY_ABOVE] = { "is a superclass of this class: ", "" },
		[VERIFY_MEETS] = { "can be loaded, if needed to merge it with ", ": " },
	};

	_Static_assert(KEEL_COUNT(texts) == VERIFY_KINDS_N, "a kind of obligation has no text");
	keel_buffer_puts(out, "  ");
	keel_buffer_puts(out, texts[o->kind][0]);
	if (o->from.len)
		text_escaped(out, o->from);
	keel_buffer_puts(out, texts[o->kind][1]);
	text_escaped(out, o->to);
	if (o->name.len) {
		keel_buffer_putc(out, '.');
		text_escaped(out, o->name);
		keel_buffer_putc(out, ':');
		text_escaped(out, o->descriptor);
	}
	keel_buffer_putc(out, '\n');
}

static void put_result(struct keel_buffer *out, const struct classfile *c, const struct discharge_result *r,
		       const struct job *job, bool discharged, const struct verify_watch *states)
{
	keel_buffer_printf(out, ": version %u.%u, ", c->major, c->minor);
	text_escaped(out, classfile_name_of(c, c->this_class));
	keel_buffer_puts(out, r->n         ? " is unsound\n"
			      : discharged ? " is sound\n"
					   : " is sound if its obligations hold\n");
	if (!profile_is_confirmed(c, r))
		keel_buffer_printf(out,
				   "  HotSpot 17 rejects versions above %d; verified by the rules of version %d.\n",
				   VERIFY_CONFIRMED, VERIFY_CONFIRMED);
	for (uint32_t i = 0; i < r->n; i++)
		put_failure(out, c, &r->failures[i], states ? &states[i] : NULL);
	if (job->given->quiet || discharged || !r->verdict.obligations_n)
		return;
	keel_buffer_puts(out, "  Obligations (each named class must meet its condition):\n");
	for (uint32_t i = 0; i < r->verdict.obligations_n; i++) {
		keel_buffer_puts(out, "  ");
		put_obligation(out, &r->verdict.obligations[i]);
	}
}

static void explain(struct sweep_worker *w, const struct sweep_class *class)
{
	const struct job *job = w->arg;
	const struct given *given = job->given;
	struct counts *counts = w->state;
	struct verify_watch *states = NULL;
	enum classfile_reason unread;
	enum verify_reason refused;
	struct profile_rules rules;
	struct discharge_result r;
	struct classfile c;
	uint32_t where = 0;

	unread = classfile_parse(class->octets, class->len, &w->arena, &c, &where);
	if (unread) {
		counts->refused++;
		sweep_put_name(&w->out, class);
		keel_buffer_printf(&w->out, ": cannot parse the class: at offset %" PRIu32 ", %s (%s, JVMS %s)\n",
				   where, classfile_reason_text(unread), classfile_reason_counter(unread),
				   classfile_reason_clause(unread));
		return;
	}
	if (classfile_is_module_info(&c))
		return; /* a module-info is nothing to verify */
	rules = profile_select(job->profile, class->release, &c);
	refused = profile_judge(job->profile, &rules, &counts->scratch, &c, &w->arena, &r);
	if (refused) {
		counts->refused++;
		sweep_put_name(&w->out, class);
		keel_buffer_printf(&w->out, ": cannot verify: %s (%s)\n", verify_reason_text(refused),
				   verify_reason_counter(refused));
		return;
	}
	counts->explained += r.n != 0;
	if (given->quiet && !r.n)
		return;
	sweep_put_name(&w->out, class);
	if (r.n)
		states = state_look(&c, &rules.options, &r, &w->arena);
	put_result(&w->out, &c, &r, job, rules.discharges, states);
	state_free(states, r.n);
}

int run_class_explain(const struct given *given, char **operands, int n)
{
	KEEL_CLEANUP(profile_free) struct profile profile = { 0 };
	const int status = profile_open(given, operands, n, &profile);
	struct job job = { given, &profile };
	const struct sweep sweep = { sizeof(struct counts), explain, sum, &job,
				     (unsigned)(given->jobs < 256 ? given->jobs : 256) };
	KEEL_CLEANUP(sources_free) struct sources sources;
	struct counts counts = { 0 };
	struct sweep_result result;

	sources_init(&sources, given->only, progress_complain);
	if (status != EXIT_DONE)
		return status;
	for (int i = 0; i < n; i++)
		if (sources_add(&sources, operands[i])) {
			fprintf(stderr, "dvmctl: %s\n", strerror(ENOMEM));
			return EXIT_UNREAD;
		}
	sweep_run(&sweep, &sources, &counts, &result);
	for (size_t i = 1; i < ARCHIVE_REASONS_N; i++)
		counts.refused += sources.archives_refused[i] + result.refused[i];
	if (result.error || fflush(stdout)) {
		fprintf(stderr, "dvmctl: %s\n", strerror(result.error ? -result.error : EIO));
		return EXIT_UNREAD;
	}
	if (sources.unread || result.unread)
		return EXIT_UNREAD;
	return counts.refused || counts.explained ? EXIT_REFUSED : EXIT_DONE;
}
