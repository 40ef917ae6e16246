/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where HotSpot 17 does not do what the specification says (JVMS of Java SE 17), and a verdict can show it: the one list. In the profile of
 * HotSpot 17 a verdict has all of these quirks, in that of the JVMS none.
 */
#ifndef JVM_BROKER_VERIFY_QUIRK_H
#define JVM_BROKER_VERIFY_QUIRK_H

/* clang-format off */
/*        NAME             clause       what HotSpot 17 does (manual) */
#define VERIFY_QUIRKS(X) \
	X(OLD_INTERFACE,   "4.1",       "an interface below version 50 need not be abstract") \
	X(IDENTIFIER,      "4.2",       "names below version 49 must be Java identifiers") \
	X(CALL_WORDS,      "4.3.3",     "the type checker accepts calls with more than 255 argument slots") \
	X(FRAME_PLACE,     "4.7.4",     "a frame that is not at an instruction boundary is reported at index 0") \
	X(FIRST_HANDLER,   "4.7.3",     "type inference rejects a handler at index 0") \
	X(OWN_OPCODE,      "4.9.1",     "internal opcodes 202 to 238 are rejected only after tables and frames") \
	X(ARRAY_INTERFACE, "4.10.2.2",  "type inference accepts a primitive array as any interface") \
	X(THIS_STORED,     "4.10.2.4",  "type inference accepts storing an uninitialized this in its own field") \
	X(EMPTY_SWITCH,    "6.5",       "an empty lookupswitch must not end the code") \
	X(SWITCH_PADDING,  "6.5",       "switch padding must be zero below version 51")
/* clang-format on */

enum verify_quirk {
#define X(name, clause, text) VERIFY_QUIRK_##name,
	VERIFY_QUIRKS(X)
#undef X
		VERIFY_QUIRKS_N
};

#endif
