/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Assertions, active in every build. They guard the program's own invariants, never input or a peer's data. */
#ifndef KEEL_ASSERT_H
#define KEEL_ASSERT_H

/* If condition is false, writes it and its place to standard error and aborts. Pure directories may use it. */
#define keel_assert(condition) \
	(__builtin_expect(!!(condition), 1) ? (void)0 : keel_assert_fail(#condition, __FILE__, __LINE__, __func__))

void keel_assert_fail(const char *condition, const char *file, int line, const char *function)
	__attribute__((noreturn, cold));

#endif
