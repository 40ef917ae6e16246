/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Maps that an object declares as pinned by name. Only the confined reader parses the object, and only the daemon can
 * open a pin. So a first reader reports the names, and if root has pinned such maps, a second reader gets them.
 */
#ifndef SPINED_ORDER_PIN_H
#define SPINED_ORDER_PIN_H

#include "daemons/spined/order.h"

/*
 * Adds the existing pins that @answer names to order->maps. Sets *@must_reread if the reader has not used one of them.
 * Returns 0, or -errno with @error.
 */
int order_pins_open(struct order *order, const struct object_answer *answer, bool *must_reread,
		    struct keel_buffer *error);
/* After the installation: pins the other maps if it may, and adds a warning for each of them. */
void order_pins_create(struct order *order, const struct object_answer *answer);

#endif
