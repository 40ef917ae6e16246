/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/cluster/member/member.h"
