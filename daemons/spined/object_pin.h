/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The confined child's part in maps that are pinned by name; order_pin.h has the daemon's. @pinned holds the object's
 * map for each element of answer->pin. The functions return 0, or -errno with @error.
 */
#ifndef SPINED_OBJECT_PIN_H
#define SPINED_OBJECT_PIN_H

#include "daemons/spined/carry.h"

/* Lists the maps, and keeps libbpf from opening their pins. A map that a binding imports is not listed. */
int object_pins_list(struct bpf_object *object, const struct object_order *order, struct object_answer *answer,
		     struct bpf_map **pinned, struct keel_buffer *error);
/* Gives the object the pinned maps of @order. libbpf may rename a reused map, so this follows carry_prepare(). */
int object_pins_reuse(struct bpf_map **pinned, const struct object_order *order, const struct object_answer *answer,
		      struct keel_buffer *error);
/* Enters the IDs after the load. */
int object_pins_identify(struct bpf_map **pinned, struct object_answer *answer);

#endif
