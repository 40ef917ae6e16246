/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages between threads: any thread sends, the thread of an event base runs them. Senders take no lock; a burst wakes once. */
#ifndef KEEL_POST_H
#define KEEL_POST_H

#include <stdatomic.h>

struct event_base;

/* Embedded in what is sent; the sender keeps its memory until run() was called. */
struct keel_post {
	struct keel_post *next;
	void (*run)(struct keel_post *post);
};

struct keel_post_box;

/* 0 or -errno. */
int keel_post_box_new(struct event_base *base, struct keel_post_box **out);
/* What is still in it is run, on the caller's thread. */
void keel_post_box_free(struct keel_post_box **box);
/* Any thread. post->run is called once on the base's thread, in the order of sending. */
void keel_post_send(struct keel_post_box *box, struct keel_post *post);
/*
 * The caller runs the box's base until it exits or claims NULL. Its own posts then need no system call, and run before
 * the base polls again, so none may send itself without end.
 */
void keel_post_box_claim(struct keel_post_box *box);
/* Runs what has come, on the caller's thread, which must be the base's or the only one left. */
void keel_post_box_run(struct keel_post_box *box);

#endif
