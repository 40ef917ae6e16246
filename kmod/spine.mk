# SPDX-License-Identifier: GPL-2.0-or-later
# The extension runtime's core in user space: for unit tests and fuzzers.
SPINE_CORE := $(addprefix kmod/spine/core/,budget.c contract.c match.c message.c siphash.c weight.c window.c)
