/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Traffic classes as text, such as "udp dst 192.0.2.0/24 port 5000-5009, icmp6". Pure. */
#ifndef SPINED_MATCH_H
#define SPINED_MATCH_H

#include <stddef.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/buffer.h"

struct match_list {
	size_t count;
	struct osnc_spine_match match[OSNC_SPINE_MATCHES_MAX];
};

/* Appends the comma-separated classes of @text to @list. Returns 0, or -EINVAL with @error. */
int match_list_parse(struct match_list *list, const char *text, struct keel_buffer *error);

/* Appends @count classes to @out, in the syntax that match_list_parse() reads. */
void match_list_format(const struct osnc_spine_match *match, size_t count, struct keel_buffer *out);

#endif
