// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mediates the loading and unloading of kernel modules. The daemon attaches these programs at the first policy that
 * mentions modules; they share the maps of access.bpf.c.
 *
 * A load is decided on the kernel's copy of the image, before the kernel parses it. The kernel verifies the signature
 * only afterwards and reports only a failure, so an image with a signature is decided as signed, and again as unsigned
 * if that report follows.
 */
#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>
#include <bpf/bpf_tracing.h>

#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wunused-function"
#include "bpf/lsm/decision.h"
#include "bpf/lsm/waiting.h"
#pragma clang diagnostic pop
#include "bpf/lsm/image.h"
#include "bpf/lsm/sha256.h"

char LICENSE[] SEC("license") = "GPL";

#define ENOSYS 38
#define EBADMSG 74
#define CAP_SYS_MODULE 16
#define PF_KTHREAD 0x00200000
#define NR_DELETE_MODULE_X86_64 176
#define NR_DELETE_MODULE_ARM64 106
#define NR_DELETE_MODULE_32 129 /* i386 and arm */
#define X32_SYSCALL_BIT 0x40000000u
#define HELPER_DEPTH_MAX 8 /* processes from a loader up to a kernel thread */
#define TRIAL_DEPTH_MAX 64 /* from the self-test up to process 1 */
#define FILE_NAME_SIZE 72  /* of a module's name with its suffixes */

/* The values are relocated to those of the running kernel. */
enum kernel_read_file_id { READING_MODULE, READING_MODULE_COMPRESSED };
enum kernel_load_data_id { LOADING_MODULE };
enum lockdown_reason { LOCKDOWN_MODULE_SIGNATURE };

struct pt_regs___x86 {
	unsigned long orig_ax;
} __attribute__((preserve_access_index));

struct pt_regs___arm64 {
	int syscallno;
} __attribute__((preserve_access_index));

enum request_stage {
	REQUEST_NONE,
	REQUEST_SIGNED,   /* was let through as signed */
	REQUEST_UNSIGNED, /* needs no second decision */
	REQUEST_UNLOAD,   /* was let through with a record */
};

/* A task's current load or unload. */
struct module_request {
	struct osnc_access_state state; /* a copy, so that the table and the matrix are of one policy */
	struct osnc_module_facts facts;
	struct image image;
	struct sha256 hash;
	__u32 stage;
	__u32 checks_imports;
	__u32 imports_done, imports_verdict;
};

struct {
	__uint(type, BPF_MAP_TYPE_TASK_STORAGE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, int);
	__type(value, struct module_request);
} module_requests SEC(".maps");

static __always_inline struct module_request *request_get(__u64 flags)
{
	return bpf_task_storage_get(&module_requests, bpf_get_current_task_btf(), NULL, flags);
}

static __noinline const __u32 *table_get(__u32 copy, __u32 kind)
{
	const struct osnc_module_key key = { .copy = copy, .kind = kind };

	return bpf_map_lookup_elem(&modules, &key);
}

/* Returns 0 if nothing is to be decided, -1 without memory, or 1 with the task's request under the active policy. */
static __always_inline int request_begin(struct module_request **out)
{
	const struct osnc_access_state *active = get_state();
	struct osnc_access_state snapshot;
	const __u32 *policy;

	if (!active || bpf_get_current_pid_tgid() >> 32 == 1)
		return 0;
	snapshot = *active;
	barrier();
	policy = table_get(snapshot.copy, OSNC_MODULE_KEY_POLICY);
	if (!policy)
		return 0;
	*out = request_get(BPF_LOCAL_STORAGE_GET_F_CREATE);
	if (!*out)
		return -1;
	(*out)->state = snapshot;
	(*out)->checks_imports = *policy;
	return 1;
}

/* Global functions are verified once, not at each call. They find the request by themselves. */
__noinline int request_hash(void)
{
	struct module_request *request = request_get(0);

	if (!request)
		return 0;
	if (!request->facts.has_digest && request->image.size && request->image.size <= OSNC_MODULE_SIZE_MAX)
		request->facts.has_digest = sha256_digest(&request->hash, request->image.address, request->image.size,
							  (__u32 *)request->facts.digest);
	return request->facts.has_digest;
}

static __always_inline bool kernel_verifies_signatures(void)
{
	return bpf_core_field_exists(((struct module *)0)->sig_ok);
}

/* The module's SID; OSNC_SID_UNLABELLED if it depends on a digest that cannot be computed. */
__noinline __u32 request_label(void)
{
	const struct module_request *request = request_get(0);
	struct osnc_module_key key = { .kind = OSNC_MODULE_KEY_NAME };
	struct osnc_module_classes classes = { .digest = OSNC_MODULE_ANY_DIGEST };
	const __u32 *found;

	if (!request)
		return OSNC_SID_UNLABELLED;
	if (subject_is_on_trial(subject_get()))
		return request->facts.is_signed || !kernel_verifies_signatures() ? OSNC_TRIAL_NAMED
										 : OSNC_TRIAL_UNNAMED;
	key.copy = request->state.copy;
	__builtin_memcpy(key.name, request->facts.name, sizeof(key.name));
	found = bpf_map_lookup_elem(&modules, &key);
	classes.name = found ? *found : 0;
	classes.is_signed = request->facts.is_signed;

	__builtin_memset(key.name, 0, sizeof(key.name));
	key.kind = OSNC_MODULE_KEY_LABEL;
	key.classes = classes;
	found = bpf_map_lookup_elem(&modules, &key);
	if (found)
		return *found;
	if (!request_hash())
		return OSNC_SID_UNLABELLED;

	key.kind = OSNC_MODULE_KEY_DIGEST;
	__builtin_memcpy(key.digest, request->facts.digest, sizeof(key.digest));
	found = bpf_map_lookup_elem(&modules, &key);
	classes.digest = found ? *found : 0;

	__builtin_memset(key.name, 0, sizeof(key.name));
	key.kind = OSNC_MODULE_KEY_LABEL;
	key.classes = classes;
	found = bpf_map_lookup_elem(&modules, &key);
	return found ? *found : OSNC_SID_UNLABELLED;
}

static __always_inline void record_fill_decision(struct osnc_access_record *record, const struct osnc_access_state *s,
						 const struct osnc_access_subject *subject, __u32 target,
						 __u32 operation, __u32 verdict)
{
	record->source = subject ? subject->sid : 0;
	record->target = target;
	record->operation = operation;
	record->verdict = verdict;
	record->generation = s->generation;
	if (subject)
		record->identity = subject->identity;
}

__noinline int request_record(__u32 event, __u32 target, __u32 operation, __u32 verdict)
{
	const struct osnc_access_subject *subject = subject_get();
	const struct task_struct *task = bpf_get_current_task_btf();
	const struct module_request *request = request_get(0);
	struct osnc_module_record *out = NULL;

	if (request && record_is_admitted(subject, verdict))
		out = bpf_ringbuf_reserve(&records, sizeof(*out), 0);
	if (!out) {
		count(OSNC_ACCESS_COUNT_LOST);
		return 0;
	}
	__builtin_memset(out, 0, sizeof(*out));
	fill_record(&out->record, event);
	record_fill_decision(&out->record, &request->state, subject, target, operation, verdict);
	out->facts = request->facts;
	out->login_uid = bpf_core_field_exists(task->loginuid) ? BPF_CORE_READ(task, loginuid.val) : -1u;
	bpf_ringbuf_submit(out, 0);
	return 0;
}

__noinline __u32 request_decide(__u32 target, __u32 operation)
{
	struct module_request *request = request_get(0);
	bool recorded;
	__u32 verdict;

	if (!request)
		return OSNC_ACCESS_REFUSED;
	verdict = verdict_get(&request->state, patient_subject(&request->state), target, operation, &recorded);
	if (!recorded)
		return verdict;
	if (operation == OSNC_OP_UNLOAD_MODULE)
		request->stage = REQUEST_UNLOAD;
	else
		request_hash();
	request_record(OSNC_ACCESS_MODULE, target, operation, verdict);
	return verdict;
}

/* The SID in a table's entry, or @absent without one. */
static __always_inline __u32 target_get(const __u32 *entry, __u32 absent)
{
	if (subject_is_on_trial(subject_get()))
		return OSNC_TRIAL_NAMED;
	return entry ? *entry : absent;
}

__noinline __u32 import_decide(__u32 index)
{
	const struct module_request *request = request_get(0);
	char name[OSNC_ACCESS_FUNCTION] = "";
	const __u32 *sid;
	int found;

	if (!request)
		return OSNC_ACCESS_REFUSED;
	found = image_read_import(&request->image, index, name);
	if (found <= 0)
		return found ? OSNC_ACCESS_REFUSED : OSNC_ACCESS_ALLOWED;
	sid = bpf_map_lookup_elem(&functions, name);
	return decide_function(&request->state, subject_get(), target_get(sid, OSNC_SID_FUNCTION), OSNC_OP_IMPORT,
			       name);
}

static long import_visit(__u32 index, struct module_request *const *context)
{
	struct module_request *request = *context;
	const __u32 verdict = import_decide(index);

	if (verdict_refuses(verdict)) {
		request->imports_verdict = verdict;
		return 1;
	}
	request->imports_done++;
	return 0;
}

static __always_inline bool subject_tries_autoload(const struct osnc_access_subject *subject)
{
	if (!subject_is_on_trial(subject))
		return false;
	return subject->reserved == OSNC_TRIAL(OSNC_TRIAL_NOTHING, OSNC_OP_AUTOLOAD) ||
	       subject->reserved == OSNC_TRIAL(OSNC_TRIAL_NAMED, OSNC_OP_AUTOLOAD);
}

/* The self-test cannot have the kernel start a loader. Process 1 stands in for it, as the child of a kernel thread. */
static __always_inline bool trial_is_autoloading(const struct task_struct *task)
{
	for (int depth = 0; depth < TRIAL_DEPTH_MAX && BPF_CORE_READ(task, tgid) != 1; depth++)
		task = BPF_CORE_READ(task, real_parent);
	return BPF_CORE_READ(task, real_parent, flags) & PF_KTHREAD;
}

/* The kernel starts modprobe, and an install command of modprobe.d(5) puts a shell and another modprobe below that. */
__noinline int task_is_autoloading(void)
{
	const struct task_struct *task = bpf_get_current_task_btf();

	if (subject_tries_autoload(subject_get()))
		return trial_is_autoloading(task);
	for (int depth = 0; depth < HELPER_DEPTH_MAX; depth++) {
		task = BPF_CORE_READ(task, real_parent);
		/* the parent of process 1 is a kernel thread, too */
		if (BPF_CORE_READ(task, tgid) == 1)
			return false;
		if (BPF_CORE_READ(task, flags) & PF_KTHREAD)
			return true;
	}
	return false;
}

/* Decides the load of a parsed image. */
__noinline __u32 load_decide(__u32 is_signed)
{
	const bool autoload = task_is_autoloading();
	struct module_request *request = request_get(0);
	__u32 verdict;

	if (!request)
		return OSNC_ACCESS_REFUSED;
	request->facts.is_signed = is_signed;
	request->stage = is_signed ? REQUEST_SIGNED : REQUEST_UNSIGNED;
	verdict = request_decide(request->facts.name[0] ? request_label() : OSNC_SID_UNLABELLED,
				 autoload ? OSNC_OP_AUTOLOAD : OSNC_OP_LOAD_MODULE);
	if (verdict_refuses(verdict))
		return verdict;
	/* The self-test's image has a signature, as the kernel would log the rejection of any other. */
	if ((is_signed || !request->checks_imports) && !subject_is_on_trial(subject_get()))
		return verdict;
	request->imports_done = 0;
	request->imports_verdict = OSNC_ACCESS_REFUSED;
	loop_with_context(request->image.n_symbols, import_visit, &(struct module_request *){ request });
	return request->imports_done == request->image.n_symbols ? verdict : request->imports_verdict;
}

/* Returns whether the image is to be decided as signed. One that cannot be parsed is left without a name. */
__noinline int request_set_image(__u64 address, __u64 size)
{
	struct module_request *request = request_get(0);

	if (!request)
		return 0;
	__builtin_memset(&request->facts, 0, sizeof(request->facts));
	request->image = (struct image){ .address = address, .size = size };
	if (!image_parse(&request->image, request->facts.name))
		request->facts.name[0] = '\0';
	return kernel_verifies_signatures() && image_has_signature(&request->image);
}

/* The result for an image that is allowed. A kernel that verifies no signatures would parse the self-test's, and log it. */
static __always_inline int image_admit(void)
{
	return !kernel_verifies_signatures() && subject_is_on_trial(subject_get()) ? -EBADMSG : 0;
}

#define BEGIN_OR_RETURN(request) \
	do { \
		const int begun_ = request_begin(&(request)); \
		if (!begun_) \
			return 0; \
		if (begun_ < 0) \
			return -EPERM; \
	} while (0)

static __always_inline bool read_is_of_module(enum kernel_read_file_id id)
{
	if (id == bpf_core_enum_value(enum kernel_read_file_id, READING_MODULE))
		return true;
	return bpf_core_enum_value_exists(enum kernel_read_file_id, READING_MODULE_COMPRESSED) &&
	       id == bpf_core_enum_value(enum kernel_read_file_id, READING_MODULE_COMPRESSED);
}

/* finit_module(2) */
SEC("lsm/kernel_post_read_file")
int BPF_PROG(on_module_file, struct file *file, char *data, __s64 size, enum kernel_read_file_id id)
{
	const struct image image = { .address = (__u64)data, .size = size };
	struct module_request *request;

	if (!read_is_of_module(id))
		return 0;
	BEGIN_OR_RETURN(request);
	/* no hook follows the kernel's decompression; kmod then decompresses the file itself and calls init_module(2) */
	if (!image_is_elf(&image))
		return -ENOSYS;
	ANSWER(load_decide(request_set_image(image.address, image.size)));
	return image_admit();
}

/* init_module(2) */
SEC("lsm/kernel_post_load_data")
int BPF_PROG(on_module_data, char *data, __s64 size, enum kernel_load_data_id id)
{
	struct module_request *request;

	if (id != bpf_core_enum_value(enum kernel_load_data_id, LOADING_MODULE))
		return 0;
	BEGIN_OR_RETURN(request);
	ANSWER(load_decide(request_set_image((__u64)data, size)));
	return image_admit();
}

/* The image has no signature that the kernel trusts, or its load is forced. */
SEC("lsm/locked_down")
int BPF_PROG(on_module_untrusted, enum lockdown_reason reason)
{
	struct module_request *request;

	if (reason != bpf_core_enum_value(enum lockdown_reason, LOCKDOWN_MODULE_SIGNATURE))
		return 0;
	BEGIN_OR_RETURN(request);
	if (request->stage == REQUEST_UNSIGNED)
		return 0;
	/* the load began before this policy */
	if (request->stage != REQUEST_SIGNED)
		request_set_image(0, 0);
	ANSWER(load_decide(false));
	return 0;
}

/*
 * In either ABI of an architecture, the other one's number is a system call that does not ask for CAP_SYS_MODULE. On
 * other architectures the self-test reports that unloading is not enforced.
 */
static __always_inline bool task_is_unloading(void)
{
	const void *registers = (void *)bpf_task_pt_regs(bpf_get_current_task_btf());
	const struct pt_regs___arm64 *arm64 = registers;
	const struct pt_regs___x86 *x86 = registers;
	__u32 number;

	if (bpf_core_field_exists(x86->orig_ax)) {
		number = BPF_CORE_READ(x86, orig_ax) & ~X32_SYSCALL_BIT;
		return number == NR_DELETE_MODULE_X86_64 || number == NR_DELETE_MODULE_32;
	}
	if (bpf_core_field_exists(arm64->syscallno)) {
		number = BPF_CORE_READ(arm64, syscallno);
		return number == NR_DELETE_MODULE_ARM64 || number == NR_DELETE_MODULE_32;
	}
	return false;
}

/* The first hook of every load and unload, and the only one that can refuse delete_module(2). */
SEC("lsm/capable")
int BPF_PROG(on_module_capable, void *credentials, void *namespace, int capability)
{
	struct module_request *request;
	const __u32 *sid;

	if (capability != CAP_SYS_MODULE)
		return 0;
	request = request_get(0);
	if (request)
		request->stage = REQUEST_NONE;
	if (!task_is_unloading())
		return 0;
	BEGIN_OR_RETURN(request);
	__builtin_memset(&request->facts, 0, sizeof(request->facts));
	sid = table_get(request->state.copy, OSNC_MODULE_KEY_UNLOAD);
	ANSWER(request_decide(target_get(sid, OSNC_SID_UNLABELLED), OSNC_OP_UNLOAD_MODULE));
	return 0;
}

/* The decision to unload has no name: that is in user memory, where it can change. */
SEC("raw_tp/module_free")
int BPF_PROG(on_module_free, struct module *module)
{
	struct module_request *request = request_get(0);

	if (!request || request->stage != REQUEST_UNLOAD)
		return 0;
	request->stage = REQUEST_NONE;
	bpf_core_read_str(request->facts.name, sizeof(request->facts.name), &module->name);
	request_record(OSNC_ACCESS_UNLOADED, OSNC_SID_UNLABELLED, OSNC_OP_UNLOAD_MODULE, OSNC_ACCESS_ALLOWED);
	return 0;
}

/* kmod opens NAME.ko, NAME.ko.xz or the like before a load, and /sys/module/NAME/initstate before an unload. */
__noinline int file_name_announces_request(__u64 address)
{
	static const char unload[] = "initstate";
	char name[FILE_NAME_SIZE];
	const long size = bpf_probe_read_kernel_str(name, sizeof(name), (void *)address);

	if (size < (long)sizeof(".ko"))
		return false;
	for (long i = 0; i + 2 < FILE_NAME_SIZE && i + 3 < size; i++)
		if (!((name[i] ^ '.') | (name[i + 1] ^ 'k') | (name[i + 2] ^ 'o')))
			return true;
	return !bpf_strncmp(name, sizeof(unload), unload);
}

/*
 * The deciding hooks cannot sleep, so a loader waits for its label here. That includes the time before the first policy,
 * which may be active when the load follows. These programs decide nothing.
 */
static __always_inline const struct osnc_access_state *state_if_unlabelled(void)
{
	const struct task_struct *task = bpf_get_current_task_btf();
	const struct osnc_access_subject *subject = subject_get();
	const __u32 first = 0;

	if ((subject && label_is_current(subject)) || !BPF_CORE_READ(task, mm))
		return NULL;
	return bpf_map_lookup_elem(&state, &first);
}

SEC("?lsm.s/file_open")
int BPF_PROG(await_module_label, struct file *file)
{
	const struct osnc_access_state *s = state_if_unlabelled();

	if (s && file_name_announces_request((__u64)BPF_CORE_READ(file, f_path.dentry, d_name.name)))
		label_await(s);
	return 0;
}

/* finit_module(2) of a descriptor that was opened earlier or under another name. init_module(2) has no such hook. */
SEC("?lsm.s/kernel_read_file")
int BPF_PROG(await_module_read, struct file *file, enum kernel_read_file_id id)
{
	const struct osnc_access_state *s = state_if_unlabelled();

	if (s && read_is_of_module(id))
		label_await(s);
	return 0;
}
