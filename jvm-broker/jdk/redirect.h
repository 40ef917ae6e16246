/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Before JDK 24, applications and the JDK both call System.getSecurityManager(), but must not always get the same
 * answer (DvmGuard, DvmCeiling). The JDK's calls go to a second method, which returns the installed manager.
 */
#ifndef JVM_BROKER_JDK_REDIRECT_H
#define JVM_BROKER_JDK_REDIRECT_H

#include "jvm-broker/rewrite/rewrite.h"

/* A quick test that is true for every class that needs the redirection. */
bool jdk_may_ask_for_manager(const uint8_t *content, size_t size);
/* Redirects the class's calls, and adds the method if the class is System. Returns 0 or -errno. */
int jdk_redirect_manager(struct rewrite *rewrite);

#endif
