// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Installs extensions into a device of kind spine, for the scenario.
 *
 *	hand entry DEVICE                                 attaches the entry program; "attached"; until the end of its input
 *	hand install DEVICE NAME HANDLERS [WORD=NUMBER]... words: owner priority rate burst replace times interval export;
 *	                                                  peer=DEVICE callee=NAME own=ENDPOINT program=ENDPOINT remote=ENDPOINT, up
 *	                                                  to four in all, bind handles from 0 on; an endpoint's key is its number,
 *	                                                  the remote machine 02:00:00:00:00:02
 *	hand remove DEVICE NAME [owner=NUMBER] [times=NUMBER]
 *	hand cycle DEVICE NAME HANDLERS times=N [WORD=NUMBER]...
 *	                                                  installs, replaces and removes it N times, loaded once
 *	hand time DEVICE NAME HANDLERS times=N [WORD=NUMBER]...
 *	                                                  the same without replacing; prints the instructions of the first handler's
 *	                                                  translated text, and the nanoseconds of a middling installation
 *	hand pin DEVICE FILE PROGRAM                      loads it and pins it there
 *	hand judge DEVICE PROGRAM                         loads it while an LSM program asks for its facts: "REFUSAL COST"
 *	hand list [DEVICE]                                one line each
 *	hand barred DEVICE                                the names of those that the access policy has stopped
 *	hand endpoints DEVICE                             one line each: what came for it, by reason; first 0, for none; what it sent
 *
 * HANDLERS are programs of extension.bpf.c, caller.bpf.c or speaker.bpf.c: PROGRAM for packets, am0:PROGRAM and so on, tick:, init:, exit:, fault:PROGRAM, with commas. With times=N they
 * are loaded once and installed as NAME0 to NAME(N-1). A refusal is printed as "refused WORD AT INSTRUCTION COST".
 */
#include <errno.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "bpf/ext/spine_entry.skel.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tests/vm/spine/caller.skel.h"
#include "tests/vm/spine/extension.skel.h"
#include "tests/vm/spine/judge.skel.h"
#include "tests/vm/spine/speaker.skel.h"
#include "tools/lib/keel/netlink.h"

#define TIMED_MAX 100 /* installations */

enum word {
	OWNER,
	PRIORITY,
	RATE,
	BURST,
	REPLACE,
	TIMES,
	INTERVAL,
	EXPORT,
	PEER,
	CALLEE,
	OWN,
	PROGRAM,
	REMOTE,
	WORDS,
};

static const struct {
	const char *word;
	int attribute;
} words[WORDS] = {
	[OWNER] = { "owner", OSNC_SPINE_ATTR_OWNER },
	[PRIORITY] = { "priority", OSNC_SPINE_ATTR_PRIORITY },
	[RATE] = { "rate", OSNC_SPINE_ATTR_RATE },
	[BURST] = { "burst", OSNC_SPINE_ATTR_BURST },
	[REPLACE] = { "replace", 0 },
	[TIMES] = { "times", 0 },
	[INTERVAL] = { "interval", 0 },
	[EXPORT] = { "export", 0 },
	[PEER] = { "peer", 0 },
	[CALLEE] = { "callee", 0 },
	[OWN] = { "own", 0 },
	[PROGRAM] = { "program", 0 },
	[REMOTE] = { "remote", 0 },
};

static const char *const events[__OSNC_SPINE_ON_END] = {
	[OSNC_SPINE_ON_PACKET] = "packet", [OSNC_SPINE_ON_AM] = "am",     [OSNC_SPINE_ON_TICK] = "tick",
	[OSNC_SPINE_ON_INIT] = "init",     [OSNC_SPINE_ON_EXIT] = "exit", [OSNC_SPINE_ON_FAULT] = "fault",
};

struct handler {
	uint32_t event;
	uint32_t number;
	const char *program;
	int fd;
};

struct wish {
	unsigned int device;
	const char *name;
	unsigned long number[WORDS];
	int given[WORDS];
	struct handler handler[OSNC_SPINE_HANDLERS_MAX];
	int handlers;
	const char *object[4];
	enum word kind[4];
	int objects;
};

static struct keel_netlink netlink;
static struct keel_buffer error;

static int read_words(struct wish *wish, char **word)
{
	for (; *word; word++) {
		size_t length = strcspn(*word, "=");
		int i;

		for (i = 0; i < WORDS; i++)
			if ((*word)[length] && strlen(words[i].word) == length &&
			    !strncmp(*word, words[i].word, length))
				break;
		if (i == WORDS)
			return -EINVAL;
		if (i >= PEER && wish->objects < 4) {
			wish->kind[wish->objects] = (enum word)i;
			wish->object[wish->objects++] = *word + length + 1;
		}
		wish->number[i] = strtoul(*word + length + 1, NULL, 0);
		wish->given[i]++;
	}
	return 0;
}

static void read_handlers(struct wish *wish, char *text)
{
	char *one, *colon;
	uint32_t i;

	for (one = strtok(text, ","); one && wish->handlers < OSNC_SPINE_HANDLERS_MAX; one = strtok(NULL, ",")) {
		struct handler *handler = &wish->handler[wish->handlers++];

		handler->event = OSNC_SPINE_ON_PACKET;
		handler->program = one;
		colon = strchr(one, ':');
		if (!colon)
			continue;
		handler->program = colon + 1;
		for (i = OSNC_SPINE_ON_PACKET; i < __OSNC_SPINE_ON_END; i++)
			if (!strncmp(one, events[i], strlen(events[i]))) {
				handler->event = i;
				handler->number = (uint32_t)strtoul(one + strlen(events[i]), NULL, 10);
			}
	}
}

static int complain(int status)
{
	if (status && !error.len)
		printf("%s\n", strerror(-status));
	else if (status)
		printf("%.*s\n", (int)error.len, (const char *)error.data);
	return status ? 1 : 0;
}

static int answer(uint8_t command, struct nlattr **attrs, void *arg)
{
	if (attrs[OSNC_SPINE_ATTR_REFUSAL_WORD])
		printf("refused %s at %u cost %u\n", nla_get_string(attrs[OSNC_SPINE_ATTR_REFUSAL_WORD]),
		       nla_get_u32(attrs[OSNC_SPINE_ATTR_REFUSAL_AT]), nla_get_u32(attrs[OSNC_SPINE_ATTR_COST]));
	return 0;
}

static void put_handlers(struct nl_msg *message, const struct wish *wish)
{
	struct nlattr *all = nla_nest_start(message, OSNC_SPINE_ATTR_HANDLERS);
	int i;

	for (i = 0; i < wish->handlers; i++) {
		const struct handler *handler = &wish->handler[i];
		struct nlattr *one = nla_nest_start(message, 1);

		nla_put_u32(message, OSNC_SPINE_HANDLER_EVENT, handler->event);
		nla_put_u32(message, OSNC_SPINE_HANDLER_NUMBER, handler->number);
		nla_put_u32(message, OSNC_SPINE_HANDLER_PROGRAM_FD, (uint32_t)handler->fd);
		if (wish->given[INTERVAL])
			nla_put_u32(message, OSNC_SPINE_HANDLER_INTERVAL, (uint32_t)wish->number[INTERVAL]);
		if (wish->number[EXPORT])
			nla_put_flag(message, OSNC_SPINE_HANDLER_EXPORT);
		nla_nest_end(message, one);
	}
	nla_nest_end(message, all);
}

static void put_endpoint(struct nl_msg *message, enum word kind, const char *text)
{
	static const uint8_t hardware[] = { 2, 0, 0, 0, 0, 2 };
	const uint32_t number = (uint32_t)strtoul(text, NULL, 0);

	nla_put_u32(message, OSNC_SPINE_BINDING_ENDPOINT, number);
	nla_put_u64(message, OSNC_SPINE_BINDING_KEY, number);
	if (kind == REMOTE)
		nla_put(message, OSNC_SPINE_BINDING_HARDWARE, sizeof(hardware), hardware);
}

static void put_bindings(struct nl_msg *message, const struct wish *wish)
{
	static const uint32_t kinds[WORDS][2] = {
		[PEER] = { OSNC_SPINE_OBJECT_PEER, OSNC_SPINE_RIGHT_FORWARD },
		[CALLEE] = { OSNC_SPINE_OBJECT_CALLEE, OSNC_SPINE_RIGHT_CALL },
		[OWN] = { OSNC_SPINE_OBJECT_ENDPOINT, OSNC_SPINE_RIGHT_OWN },
		[PROGRAM] = { OSNC_SPINE_OBJECT_ENDPOINT, OSNC_SPINE_RIGHT_SEND | OSNC_SPINE_RIGHT_DELIVER },
		[REMOTE] = { OSNC_SPINE_OBJECT_REMOTE, OSNC_SPINE_RIGHT_SEND },
	};
	struct nlattr *all = nla_nest_start(message, OSNC_SPINE_ATTR_BINDINGS);
	int i;

	for (i = 0; i < wish->objects; i++) {
		const enum word kind = wish->kind[i];
		struct nlattr *one = nla_nest_start(message, 1);

		nla_put_u32(message, OSNC_SPINE_BINDING_HANDLE, (uint32_t)i);
		nla_put_u32(message, OSNC_SPINE_BINDING_OBJECT, kinds[kind][0]);
		nla_put_u32(message, OSNC_SPINE_BINDING_RIGHTS, kinds[kind][1]);
		if (kind == CALLEE)
			nla_put_string(message, OSNC_SPINE_BINDING_NAME, wish->object[i]);
		else if (kind == PEER)
			nla_put_u32(message, OSNC_SPINE_BINDING_DEVICE, if_nametoindex(wish->object[i]));
		else
			put_endpoint(message, kind, wish->object[i]);
		nla_nest_end(message, one);
	}
	nla_nest_end(message, all);
}

static int ask(const struct wish *wish, const char *name, uint8_t command)
{
	const int flags = wish->number[REPLACE] ? NLM_F_REPLACE : 0;
	struct nl_msg *message = keel_netlink_message(&netlink, command, flags);
	int i;

	if (!message)
		return -ENOMEM;
	nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, wish->device);
	nla_put_string(message, OSNC_SPINE_ATTR_NAME, name);
	if (wish->handlers)
		put_handlers(message, wish);
	if (wish->objects)
		put_bindings(message, wish);
	for (i = 0; i < WORDS; i++)
		if (wish->given[i] && words[i].attribute)
			nla_put_u32(message, words[i].attribute, (uint32_t)wish->number[i]);
	return keel_netlink_ask(&netlink, message, OSNC_SPINE_ATTR_MAX, answer, NULL, &error);
}

/* The object that has the program; the others of the wish are in the same. NULL: none has it. */
static struct bpf_object *open_object(const char *program)
{
	LIBBPF_OPTS(bpf_object_open_opts, options, .pin_root_path = "/run/bpf"); /* `ip netns exec` hides /sys/fs/bpf */
	static const void *(*const images[])(size_t * size) = { extension__elf_bytes, caller__elf_bytes,
								speaker__elf_bytes };
	struct bpf_object *object;
	const void *image;
	size_t size, i;

	for (i = 0; i < sizeof(images) / sizeof(*images); i++) {
		image = images[i](&size);
		object = bpf_object__open_mem(image, size, &options);
		if (object && bpf_object__find_program_by_name(object, program))
			return object;
		bpf_object__close(object);
	}
	return NULL;
}

/* Only the wish's programs are loaded. */
static struct bpf_object *load(struct wish *wish)
{
	struct bpf_object *object = open_object(wish->handler[0].program);
	struct bpf_program *program;
	int i;

	if (!object)
		return NULL;
	bpf_object__for_each_program(program, object) bpf_program__set_autoload(program, false);
	for (i = 0; i < wish->handlers; i++) {
		program = bpf_object__find_program_by_name(object, wish->handler[i].program);
		if (program)
			bpf_program__set_autoload(program, true);
	}
	if (!bpf_object__load(object)) {
		for (i = 0; i < wish->handlers; i++) {
			program = bpf_object__find_program_by_name(object, wish->handler[i].program);
			wish->handler[i].fd = program ? bpf_program__fd(program) : -1;
		}
		return object;
	}
	bpf_object__close(object);
	return NULL;
}

/* For the extension of the wish's name, or those of times. */
static int ask_all(const struct wish *wish, uint8_t command)
{
	char name[64];
	int status = 0;
	unsigned long i;

	if (!wish->given[TIMES])
		return ask(wish, wish->name, command);
	for (i = 0; i < wish->number[TIMES] && !status; i++) {
		snprintf(name, sizeof(name), "%s%lu", wish->name, i);
		status = ask(wish, name, command);
	}
	return status;
}

static int install(struct wish *wish, char *handlers)
{
	struct bpf_object *object;
	int status;

	read_handlers(wish, handlers);
	object = load(wish);
	if (!object) {
		printf("does not load\n");
		return 1;
	}
	status = ask_all(wish, OSNC_SPINE_CMD_INSTALL);
	bpf_object__close(object);
	return complain(status);
}

static int cycle(struct wish *wish, char *handlers)
{
	struct bpf_object *object;
	unsigned long i;
	int status = 0;

	read_handlers(wish, handlers);
	object = load(wish);
	for (i = 0; object && i < wish->number[TIMES] && !status; i++) {
		wish->number[REPLACE] = 0;
		status = ask(wish, wish->name, OSNC_SPINE_CMD_INSTALL);
		wish->number[REPLACE] = 1;
		if (!status)
			status = ask(wish, wish->name, OSNC_SPINE_CMD_INSTALL);
		wish->number[REPLACE] = 0;
		if (!status)
			status = ask(wish, wish->name, OSNC_SPINE_CMD_REMOVE);
	}
	bpf_object__close(object);
	return object ? complain(status) : 1;
}

static int compare(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static int64_t now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * 1000000000ll + time.tv_nsec;
}

static int take_time(struct wish *wish, char *handlers)
{
	int64_t took[TIMED_MAX];
	struct bpf_prog_info info = { 0 };
	struct bpf_object *object;
	uint32_t size = sizeof(info);
	unsigned long i;
	int status = 0;

	read_handlers(wish, handlers);
	object = wish->number[TIMES] - 1 < TIMED_MAX ? load(wish) : NULL;
	if (!object || bpf_obj_get_info_by_fd(wish->handler[0].fd, &info, &size)) {
		printf("does not load\n");
		return 1;
	}
	for (i = 0; i < wish->number[TIMES] && !status; i++) {
		const int64_t begin = now();

		status = ask(wish, wish->name, OSNC_SPINE_CMD_INSTALL);
		took[i] = now() - begin;
		if (!status)
			status = ask(wish, wish->name, OSNC_SPINE_CMD_REMOVE);
	}
	if (!status) {
		qsort(took, i, sizeof(took[0]), compare);
		printf("%u %lld\n", info.xlated_prog_len / 8, (long long)took[i / 2]);
	}
	bpf_object__close(object);
	return complain(status);
}

static int pin(struct wish *wish, char *program)
{
	struct bpf_object *object;
	int status;

	read_handlers(wish, program);
	object = load(wish);
	if (!object) {
		printf("does not load\n");
		return 1;
	}
	status = bpf_obj_pin(wish->handler[0].fd, wish->name);
	bpf_object__close(object);
	return complain(status);
}

static int ask_judge(struct wish *wish, char *program)
{
	struct judge *judge = judge__open_and_load();
	struct bpf_object *object = NULL;

	read_handlers(wish, program);
	if (judge && !judge__attach(judge))
		object = load(wish);
	if (object)
		printf("%u %u\n", judge->bss->refusal, judge->bss->cost);
	else
		printf("does not load\n");
	bpf_object__close(object);
	judge__destroy(judge);
	return !object;
}

static unsigned int cost_of(struct nlattr *handlers)
{
	struct nlattr *attrs[OSNC_SPINE_HANDLER_MAX + 1];

	return nla_parse_nested(attrs, OSNC_SPINE_HANDLER_MAX, nla_data(handlers), NULL)
		       ? 0
		       : nla_get_u32(attrs[OSNC_SPINE_HANDLER_COST]);
}

static int print(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct nlattr *counter[OSNC_SPINE_COUNTER_MAX + 1];
	static const char *const names[] = {
#define X(name, word, text) [OSNC_SPINE_COUNTER_##name] = (word),
		OSNC_SPINE_COUNTERS(X)
#undef X
	};
	int i;

	if (nla_parse_nested(counter, OSNC_SPINE_COUNTER_MAX, attrs[OSNC_SPINE_ATTR_COUNTERS], NULL))
		return -EBADMSG;
	printf("%s owner=%u priority=%u cost=%u rate=%u burst=%u", nla_get_string(attrs[OSNC_SPINE_ATTR_NAME]),
	       nla_get_u32(attrs[OSNC_SPINE_ATTR_OWNER]), nla_get_u32(attrs[OSNC_SPINE_ATTR_PRIORITY]),
	       cost_of(attrs[OSNC_SPINE_ATTR_HANDLERS]), nla_get_u32(attrs[OSNC_SPINE_ATTR_RATE]),
	       nla_get_u32(attrs[OSNC_SPINE_ATTR_BURST]));
	for (i = 1; i <= OSNC_SPINE_COUNTER_MAX; i++)
		printf(" %s=%llu", names[i], (unsigned long long)nla_get_u64(counter[i]));
	printf(" faults=%u fault=%s quarantine=%d\n", nla_get_u32(attrs[OSNC_SPINE_ATTR_FAULTS]),
	       nla_get_string(attrs[OSNC_SPINE_ATTR_FAULT_WORD]), attrs[OSNC_SPINE_ATTR_QUARANTINE] != NULL);
	return 0;
}

static int print_barred(uint8_t command, struct nlattr **attrs, void *arg)
{
	if (attrs[OSNC_SPINE_ATTR_BARRED])
		puts(nla_get_string(attrs[OSNC_SPINE_ATTR_NAME]));
	return 0;
}

static int list(unsigned int device, int (*show)(uint8_t command, struct nlattr **attrs, void *arg))
{
	struct nl_msg *message = keel_netlink_message(&netlink, OSNC_SPINE_CMD_EXTENSION_GET, NLM_F_DUMP);

	if (!message)
		return complain(-ENOMEM);
	if (device)
		nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device);
	return complain(keel_netlink_ask(&netlink, message, OSNC_SPINE_ATTR_MAX, show, NULL, &error));
}

static int print_reasons(struct nlattr *nest, const char *before)
{
	struct nlattr *count[__OSNC_SPINE_DROPS + 1];
	static const char *const names[] = {
#define X(name, word, text) [OSNC_SPINE_DROP_##name] = (word),
		OSNC_SPINE_DROPS(X)
#undef X
	};
	int i;

	if (nla_parse_nested(count, __OSNC_SPINE_DROPS, nest, NULL))
		return -EBADMSG;
	for (i = 0; i < __OSNC_SPINE_DROPS; i++)
		if (nla_get_u64(count[i + 1]))
			printf(" %s%s=%llu", before, names[i], (unsigned long long)nla_get_u64(count[i + 1]));
	return 0;
}

static int print_endpoint(uint8_t command, struct nlattr **attrs, void *arg)
{
	int status;

	printf("%u", nla_get_u32(attrs[OSNC_SPINE_ATTR_ENDPOINT]));
	status = print_reasons(attrs[OSNC_SPINE_ATTR_DROPS], "");
	if (!status && attrs[OSNC_SPINE_ATTR_SENT])
		status = print_reasons(attrs[OSNC_SPINE_ATTR_SENT], "sent_");
	printf("\n");
	return status;
}

static int list_endpoints(unsigned int device)
{
	struct nl_msg *message = keel_netlink_message(&netlink, OSNC_SPINE_CMD_ENDPOINT_GET, NLM_F_DUMP);

	if (!message)
		return complain(-ENOMEM);
	nla_put_u32(message, OSNC_SPINE_ATTR_DEVICE, device);
	return complain(keel_netlink_ask(&netlink, message, OSNC_SPINE_ATTR_MAX, print_endpoint, NULL, &error));
}

static int hold_entry(unsigned int device)
{
	struct spine_entry *entry = spine_entry__open_and_load();
	int status;
	char byte;

	if (!entry) {
		printf("does not load\n");
		return 1;
	}
	status = bpf_xdp_attach((int)device, bpf_program__fd(entry->progs.spine_entry), XDP_FLAGS_DRV_MODE, NULL);
	if (!status) {
		puts("attached");
		fflush(stdout);
		while (read(STDIN_FILENO, &byte, 1) > 0)
			;
		bpf_xdp_detach((int)device, XDP_FLAGS_DRV_MODE, NULL);
	}
	spine_entry__destroy(entry);
	return complain(status);
}

int main(int argc, char **argv)
{
	struct wish wish = { .device = argc > 2 ? if_nametoindex(argv[2]) : 0 };
	const char *verb = argc > 1 ? argv[1] : "";

	if (argc > 2 && !wish.device)
		return complain(-ENODEV);
	if (!strcmp(verb, "entry"))
		return hold_entry(wish.device);
	if (keel_netlink_open(&netlink, OSNC_SPINE_FAMILY, OSNC_SPINE_VERSION, &error))
		return complain(-ENODEV);
	wish.name = argc > 3 ? argv[3] : "";
	if (!strcmp(verb, "install") && argc > 4 && !read_words(&wish, argv + 5))
		return install(&wish, argv[4]);
	if (!strcmp(verb, "cycle") && argc > 4 && !read_words(&wish, argv + 5))
		return cycle(&wish, argv[4]);
	if (!strcmp(verb, "time") && argc > 5 && !read_words(&wish, argv + 5))
		return take_time(&wish, argv[4]);
	if (!strcmp(verb, "pin") && argc == 5)
		return pin(&wish, argv[4]);
	if (!strcmp(verb, "judge") && argc == 4)
		return ask_judge(&wish, argv[3]);
	if (!strcmp(verb, "remove") && argc > 3 && !read_words(&wish, argv + 4))
		return complain(ask_all(&wish, OSNC_SPINE_CMD_REMOVE));
	if (!strcmp(verb, "list"))
		return list(wish.device, print);
	if (!strcmp(verb, "barred"))
		return list(wish.device, print_barred);
	if (!strcmp(verb, "endpoints") && argc == 3)
		return list_endpoints(wish.device);
	fprintf(stderr, "usage: see tests/vm/spine/hand.c\n");
	return 2;
}
