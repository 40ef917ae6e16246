// SPDX-License-Identifier: GPL-2.0-or-later
/* An object that has a map like lender.bpf.c's, and shares nothing. */
#include "tests/vm/spined/tally.h"

SPINE_EXTENSION("borrower");
