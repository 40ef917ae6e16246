/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored form of an account's presets: its vacation reply and its forwarding. See Documentation/abi/store.md. */
#ifndef PORCUPINED_MAIL_SCRIPT_PRESET_H
#define PORCUPINED_MAIL_SCRIPT_PRESET_H

#include "porcupined/filter/sieve/sieve.h"

#define PRESET_SUBJECT_MAX 800      /* bytes */
#define PRESET_TEXT_MAX (16u << 10) /* bytes */

enum preset_kind { PRESET_VACATION, PRESET_FORWARD, PRESET_KINDS };

enum vacation_state { VACATION_OFF, VACATION_SCHEDULED, VACATION_ON, VACATION_ENDED };

struct preset_vacation {
	bool enabled;
	const char *start, *end; /* the first and the last day, as YYYY-MM-DD; "" is open */
	struct sieve_vacation reply;
};

/* They begin with the key of the active script, so that one call reads all that a delivery needs. */
extern const char *const preset_keys[PRESET_KINDS];

/* Returns PRESET_KINDS for any other key. */
enum preset_kind preset_kind_find(const char *key);
bool preset_is_enabled(const void *value, size_t len);

/* The results point into the value. An empty or damaged value gives a preset that is off. */
struct preset_vacation preset_vacation_parse(const struct keel_buffer *value);
struct sieve_forward preset_forward_parse(const struct keel_buffer *value);
/* These return 0 or -ENOMEM. */
int preset_vacation_format(struct keel_buffer *value, const struct preset_vacation *vacation);
int preset_forward_format(struct keel_buffer *value, const struct sieve_forward *forward);

/* now is in Unix seconds; days are those of the node's time zone. */
enum vacation_state preset_vacation_state(const struct preset_vacation *vacation, uint64_t now);

#endif
