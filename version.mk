# SPDX-License-Identifier: GPL-2.0-or-later
# The version of the programs, the modules and libspine.pc; Makefile and Kbuild include this file. Debian's tools read it
# literally from debian/changelog, which tests/compat/version.test compares with this one.
OSNC_VERSION := 0.7.0
