// SPDX-License-Identifier: GPL-2.0-or-later
/* A comment may say "made anew". */
const char *text = "the policy is in "
		   "force";
