/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef BENCH_SPINE_REPLAY_H
#define BENCH_SPINE_REPLAY_H

#define REPLAY_HEADERS 1024

/* The first bytes of a frame. */
struct replay_header {
	unsigned long long word[9];
};

#endif
