// SPDX-License-Identifier: GPL-2.0-or-later
/* Searching the trace files. They have no index: a search reads all of them. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/node/trace/record.h"
#include "porcupined/node/trace/trace.h"
#include "tools/lib/keel/cleanup.h"

struct search {
	char key[TRACE_VALUE_SIZE];
	const char *refs;
	struct keel_buffer found;
	bool more;
};

static void search_trim(struct search *search)
{
	const size_t excess = search->found.len - TRACE_FOUND_MAX;
	const uint8_t *end;

	if (search->found.len <= TRACE_FOUND_MAX)
		return;
	end = memchr(search->found.data + excess - 1, '\n', TRACE_FOUND_MAX + 1);
	keel_buffer_drop(&search->found, end ? (size_t)(end + 1 - search->found.data) : search->found.len);
	search->more = true;
}

static bool search_matches(const struct search *search, const char *line, size_t len)
{
	return trace_record_matches(line, len, search->key) || trace_record_has_ref(line, len, search->refs);
}

/* Takes over the descriptor. */
static int search_file(struct search *search, int *fd)
{
	KEEL_AUTO_FREE char *line = NULL;
	FILE *file = fdopen(*fd, "r");
	size_t capacity = 0;
	ssize_t len;
	int ret;

	if (!file)
		return -errno;
	*fd = -1;
	while ((len = getline(&line, &capacity, file)) > 0) {
		if (line[len - 1] != '\n' || !search_matches(search, line, (size_t)len - 1))
			continue;
		keel_buffer_append(&search->found, line, (size_t)len);
		if (search->found.len > (size_t)2 * TRACE_FOUND_MAX)
			search_trim(search);
	}
	search_trim(search);
	ret = ferror(file) ? -EIO : search->found.failed;
	fclose(file);
	return ret;
}

int trace_search(struct trace *trace, const char *text, struct keel_buffer *records, bool *more)
{
	struct search search = { .refs = strchrnul(text, '\t') };
	int ret = 0;

	trace_key_init(search.key, text);
	for (enum trace_stream stream = 0; !ret && stream < TRACE_STREAMS; stream++) {
		int fds[2];

		ret = trace_stream_open(trace, stream, fds);
		for (unsigned i = 0; i < 2; i++) {
			if (!ret && fds[i] >= 0)
				ret = search_file(&search, &fds[i]);
			keel_close_at(&fds[i]);
		}
		if (!ret)
			ret = keel_buffer_append(records, search.found.data, search.found.len);
		keel_buffer_free(&search.found);
	}
	*more = search.more;
	return ret;
}
