// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that shares its map with one other owner. */
#include "tests/vm/spined/tally.h"

SPINE_EXTENSION("lender");
SPINE_SHARE(counts, 1002);
