// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Linked into every unit test. For each assertion that holds, Check writes its place to a file, which the parent then
 * parses: in a loop, that takes longer than the code under test. The places only serve to report "after this point" for
 * a crash or a timeout, so a sample does once a case has passed many.
 */
#define POINTS_EXACT 1000
#define POINTS_STRIDE 997 /* a prime, so that it meets every assertion of a loop */

void check_mark_point(const char *file, int line) __asm__("__real__mark_point");
void sampled_mark_point(const char *file, int line) __asm__("__wrap__mark_point");

void sampled_mark_point(const char *file, int line)
{
	static _Thread_local unsigned long points;

	points++;
	if (points <= POINTS_EXACT || points % POINTS_STRIDE == 0)
		check_mark_point(file, line);
}
