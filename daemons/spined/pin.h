/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The BPF objects that must outlive spined. Each has two references, a descriptor and a pin, so the loss of a pin or
 * of its bpffs destroys nothing while spined runs. For the main thread only.
 */
#ifndef SPINED_PIN_H
#define SPINED_PIN_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

enum pin_kind {
	PIN_LINK, /* its number is the lower device's index */
	PIN_MAP,  /* its number is the ID of the program that uses it */
};

struct pin_key {
	enum pin_kind kind;
	uint32_t number;
	uint32_t part; /* among the maps of one program */
};

/* Returns 0 or -errno. The directory need not be usable yet; see pin_repair(). */
int pin_init(const char *directory);
/* Closes the descriptors. The pins stay. */
void pin_exit(void);

/*
 * Creates the directory, opens the pins that an earlier spined left, and pins each object that has lost its pin.
 * Calls bpf(2) only if there is such work. Returns 0, or -errno with pin_failure().
 */
int pin_repair(void);
/* Why the last repair failed; "" if it did not. */
const char *pin_failure(void);
/* The number of objects that would end with spined. */
unsigned int pin_count_missing(void);

/* Keeps a duplicate of @fd in place of the key's former object; pin_repair() pins it. Returns 0 or -errno. */
int pin_add(const struct pin_key *key, int fd);
/* Returns a borrowed descriptor, or -1. */
int pin_find(const struct pin_key *key);
/*
 * Drops both references of each object of this kind for which @release returns true. Its @fd is -1 if an access
 * policy withholds the object. Returns 0, or -errno with @error.
 */
int pin_prune(enum pin_kind kind, bool (*release)(uint32_t number, int fd, void *arg), void *arg,
	      struct keel_buffer *error);

#endif
