/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The options and main classes of java that are known to load no local code. Checked against Java 17 and 25. */
#ifndef DVM_RUN_JAVA_ALLOWED_H
#define DVM_RUN_JAVA_ALLOWED_H

#include <stdbool.h>

/* False also for the options that select the class path or the application. */
bool java_option_is_allowed(const char *word);
/* Can a class or module of this name be the JDK's, which takes precedence over the application's? */
bool java_name_is_reserved(const char *name);
/* Of the JDK's main classes, with or without the module */
bool java_tool_is_allowed(const char *name);

#endif
