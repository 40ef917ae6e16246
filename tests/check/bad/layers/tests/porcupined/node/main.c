/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/protocol/smtp/dialogue.h"
