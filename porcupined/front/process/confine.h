/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes from a front all rights but those to compute, and to use the descriptors that the core passes. */
#ifndef PORCUPINED_FRONT_PROCESS_CONFINE_H
#define PORCUPINED_FRONT_PROCESS_CONFINE_H

/*
 * Needs the shared page, and comes before the first thread. Returns the flags of enum link_confinement; ends the
 * process if the kernel refuses the filter. A crash or a refused call then leaves its facts in the shared page.
 */
unsigned confine(void);

#endif
