// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/jdk/jdk.h"

__asm__(".pushsection .rodata\n"
	".globl jdk_gate_sources\n"
	".hidden jdk_gate_sources\n"
	"jdk_gate_sources:\n"
	".incbin \"" GATE_BUNDLE "\"\n"
	".byte 0\n"
	".popsection");
