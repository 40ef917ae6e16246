// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl class runtime: the classes that rewritten ones call, into a jar or a folder. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "jvm-broker/archive/jar_writer.h"
#include "jvm-broker/change/named.h"
#include "tools/dvmctl/command.h"
#include "tools/dvmctl/output.h"
#include "tools/lib/keel/cleanup.h"

static int64_t limit(uint64_t given)
{
	return given && given <= REWRITE_UNLIMITED ? (int64_t)given : REWRITE_UNLIMITED;
}

/* Each class into the jar, or (writer NULL) below the folder. 0 or -errno. */
static int emit_all(const struct given *given, const char *package, struct archive_writer *writer, const char *folder)
{
	const struct rewrite_limits limits = { limit(given->work), limit(given->octets), limit(given->threads),
					       limit(given->resources) };
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer class;
	int ret = 0;

	keel_arena_init(&arena, 0);
	keel_buffer_init(&class, 0);
	for (unsigned i = 0; i < REWRITE_RUNTIME_N && !ret; i++) {
		char name[REWRITE_PACKAGE_MAX + 32];
		const int len = snprintf(name, sizeof(name), "%s%s.class", package, rewrite_runtime_name(i));

		keel_buffer_clear(&class);
		if (rewrite_runtime_emit(i, package, &limits, &arena, &class))
			return -ENOMEM;
		ret = writer ? archive_writer_add(writer, name, (size_t)len, class.data, class.len, NULL)
			     : output_below(folder, name, (size_t)len, class.data, class.len);
	}
	return ret;
}

static int into_jar(const struct given *given, const char *package, const char *path)
{
	KEEL_CLEANUP(archive_writer_free) struct archive_writer writer;
	KEEL_CLEANUP(output_close) struct output output;
	int ret = output_open(&output, path);

	archive_writer_init(&writer, &output.octets, false);
	if (!ret)
		ret = emit_all(given, package, &writer, NULL);
	if (!ret)
		ret = archive_writer_end(&writer);
	if (!ret)
		ret = output_flush(&output);
	return ret ?: output_commit(&output, path);
}

int run_class_runtime(const struct given *given, char **operands, int n)
{
	const size_t len = strlen(operands[0]);
	char package[REWRITE_PACKAGE_MAX + 1];
	int ret;

	(void)n;
	if (named_package(given->runtime, package)) {
		fprintf(stderr, "dvmctl: class runtime: the --runtime package name is longer than %d bytes\n",
			REWRITE_PACKAGE_MAX - 1);
		return EXIT_USAGE;
	}
	ret = len > 4 && !strcmp(operands[0] + len - 4, ".jar") ? into_jar(given, package, operands[0])
								: emit_all(given, package, NULL, operands[0]);
	if (!ret)
		return EXIT_DONE;
	fprintf(stderr, "dvmctl: %s: %s\n", operands[0], strerror(-ret));
	return EXIT_UNREAD;
}
