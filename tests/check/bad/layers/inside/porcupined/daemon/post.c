/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/store/store.h"
#include "porcupined/store/state.h"
