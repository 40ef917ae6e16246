// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/served.h"

_Thread_local char served_client[KEEL_ENDPOINT_TEXT];
_Atomic uint64_t *served_session;
