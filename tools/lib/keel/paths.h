/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Installation directories, as string literals without a trailing slash. install.mk generates their definitions.
 *
 * OSNC_SYSCONFDIR  configuration files; /etc by default
 * OSNC_SPINEDIR    the shipped SPINE extensions; /usr/lib/spine by default
 */
#ifndef KEEL_PATHS_H
#define KEEL_PATHS_H

#include "install_paths.h"

#endif
