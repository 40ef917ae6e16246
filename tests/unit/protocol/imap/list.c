// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define ROW(attributes, name) "S: * LIST (" attributes ") \"/\" \"" name "\"\n"
#define LEAF(name) ROW("\\HasNoChildren", name)
#define NODE(name) ROW("\\HasChildren", name)
#define OK "S: a OK Listed\n"
#define TREE "B: b\nB: a/b/c\nB: a/d\nB: INBOX/x\nB: Sent\nB: Spam\n"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.3.8 LIST: * is everything, % a level; INBOX comes first, levels that are no mailbox cannot be selected",
	TREE LOGIN "C: a LIST \"\" *\n" NODE("INBOX") LEAF("INBOX/x") ROW("\\HasNoChildren \\Sent", "Sent") ROW("\\HasNoChildren \\Junk", "Spam")
	ROW("\\HasChildren \\Noselect \\NonExistent", "a") ROW("\\HasChildren \\Noselect \\NonExistent", "a/b") LEAF("a/b/c") LEAF("a/d") LEAF("b") OK
	"C: a LIST \"\" %\n" NODE("INBOX") ROW("\\HasNoChildren \\Sent", "Sent") ROW("\\HasNoChildren \\Junk", "Spam") ROW("\\HasChildren \\Noselect \\NonExistent", "a") LEAF("b") OK
	"C: a LIST \"\" a/%\n" ROW("\\HasChildren \\Noselect \\NonExistent", "a/b") LEAF("a/d") OK "C: a LIST \"\" \"*/c\"\n" LEAF("a/b/c") OK
	"C: a LIST \"\" %/%/%\n" LEAF("a/b/c") OK "C: a LIST \"\" a*d\n" LEAF("a/d") OK "C: a LIST \"\" x*\n" OK LOGOUT },
{ "3501-6.3.8 a reference stands in front of the pattern; INBOX in any case",
	TREE LOGIN "C: a LIST a/ %\n" ROW("\\HasChildren \\Noselect \\NonExistent", "a/b") LEAF("a/d") OK "C: a LIST a /d\n" LEAF("a/d") OK
	"C: a LIST \"\" iNbOx\n" NODE("INBOX") OK "C: a LIST \"\" inbox/%\n" LEAF("INBOX/x") OK "C: a LIST \"\" sent\n" OK "C: a LIST \"\" \"IN%\"\n" NODE("INBOX") OK LOGOUT },
{ "3501-6.3.8 the empty name asks for the delimiter",
	LOGIN "C: a LIST \"\" \"\"\nS: * LIST (\\Noselect) \"/\" \"\"\n" OK "C: a LIST x \"\"\nS: * LIST (\\Noselect) \"/\" \"\"\n" OK
	"C: a LSUB \"\" \"\"\nS: * LSUB (\\Noselect) \"/\" \"\"\n" OK LOGOUT },
{ "3501-6.3.8 names go out as they came in, quoted; patterns in modified UTF-7",
	LOGIN "C: a CREATE \"&AOk- \\\"q\\\" {3}\"\nS: a OK Done\nC: a LIST \"\" &AOk-*\n" LEAF("&AOk- \\\"q\\\" {3}") OK "C: a LIST \"\" \"&AOk*\"\n" OK
	"R: a LIST \"\" \\xc3*\\r\\n\n" OK LOGOUT },
{ "3501-6.3.8 arguments that do not follow the grammar",
	LOGIN "C: a LIST\nS: a" SYNTAX "C: a LIST \"\"\nS: a" SYNTAX "C: a LIST \"\" (\nS: a" SYNTAX "C: a LIST \"\" (a b\nS: a" SYNTAX "C: a LIST \"\" a b\nS: a" SYNTAX
	"C: a LIST % *\nS: a" SYNTAX "C: a LSUB (SUBSCRIBED) \"\" *\nS: a" SYNTAX "C: a LSUB \"\" * RETURN (CHILDREN)\nS: a" SYNTAX "C: a LIST (X) \"\" *\nS: a" SYNTAX
	"C: a LIST \"\" * RETURN (X)\nS: a" SYNTAX "C: a LIST \"\" * RETURN CHILDREN\nS: a" SYNTAX "C: a LIST (SUBSCRIBED \"\" *\nS: a" SYNTAX "C: a LIST \"\" () \nS: a" SYNTAX
	"C: a LIST \"\" (a a a a a a a a a a a a a a a a a\nS: a" SYNTAX LOGOUT },
{ "3501-6.3.9 LSUB: % shows a level for the subscribed names below it, as one that cannot be selected",
	"B: a\nB: a/b\nU: a/b\nU: c/d/e\nU: INBOX\n" LOGIN "C: a LSUB \"\" *\nS: * LSUB () \"/\" \"INBOX\"\nS: * LSUB () \"/\" \"a/b\"\nS: * LSUB () \"/\" \"c/d/e\"\n" OK
	"C: a LSUB \"\" %\nS: * LSUB () \"/\" \"INBOX\"\nS: * LSUB (\\Noselect) \"/\" \"a\"\nS: * LSUB (\\Noselect) \"/\" \"c\"\n" OK
	"C: a LSUB \"\" c/%\nS: * LSUB (\\Noselect) \"/\" \"c/d\"\n" OK LOGOUT },

/* LIST-EXTENDED */
{ "5258-3.1 SUBSCRIBED: also names without a mailbox",
	"B: a\nB: b\nU: b\nU: c\n" LOGIN "C: a LIST (SUBSCRIBED) \"\" *\n" ROW("\\HasNoChildren \\Subscribed", "b") ROW("\\HasNoChildren \\Noselect \\NonExistent \\Subscribed", "c") OK LOGOUT },
{ "5258-3.1 REMOTE changes nothing, an empty list neither",
	"B: a\n" LOGIN "C: a LIST (REMOTE) \"\" a\n" LEAF("a") OK "C: a LIST () \"\" a\n" LEAF("a") OK LOGOUT },
{ "5258-3.1 RECURSIVEMATCH must not stand alone",
	LOGIN "C: a LIST (RECURSIVEMATCH) \"\" *\nS: a" SYNTAX "C: a LIST (REMOTE RECURSIVEMATCH) \"\" *\nS: a" SYNTAX LOGOUT },
{ "5258-3.5 CHILDINFO: names below that are subscribed",
	"B: a\nB: a/b\nB: c\nU: a/b\nU: c\n" LOGIN "C: a LIST (SUBSCRIBED RECURSIVEMATCH) \"\" %\n"
	"S: * LIST (\\HasChildren) \"/\" \"a\" (\"CHILDINFO\" (\"SUBSCRIBED\"))\n" ROW("\\HasNoChildren \\Subscribed", "c") OK LOGOUT },
{ "5258-3 several patterns: each name once",
	"B: a\nB: b\n" LOGIN "C: a LIST \"\" (a \"%\" INBOX)\n" LEAF("INBOX") LEAF("a") LEAF("b") OK "C: a LIST \"\" (x)\n" OK LOGOUT },
{ "5258-3.2 RETURN: subscriptions, children (always told), SPECIAL-USE",
	"B: a\nB: Trash\nU: a\n" LOGIN "C: a LIST \"\" % RETURN (SUBSCRIBED CHILDREN)\n" LEAF("INBOX") ROW("\\HasNoChildren \\Trash", "Trash") ROW("\\HasNoChildren \\Subscribed", "a") OK
	"C: a LIST \"\" % RETURN (SPECIAL-USE)\n" LEAF("INBOX") ROW("\\HasNoChildren \\Trash", "Trash") LEAF("a") OK "C: a LIST \"\" a RETURN ()\n" LEAF("a") OK LOGOUT },
{ "6154-2 a mailbox' use is known by its name; SPECIAL-USE as a choice",
	"B: Drafts\nB: Archive\nB: Sent\nB: Junk\nB: Trash\nB: x/Trash\n" LOGIN "C: a LIST (SPECIAL-USE) \"\" *\n" ROW("\\HasNoChildren \\Archive", "Archive")
	ROW("\\HasNoChildren \\Drafts", "Drafts") ROW("\\HasNoChildren \\Junk", "Junk") ROW("\\HasNoChildren \\Sent", "Sent") ROW("\\HasNoChildren \\Trash", "Trash") OK LOGOUT },
{ "5819-2 STATUS behind each mailbox, not behind levels",
	"M: 12345\nB: a/b\n" LOGIN "C: a LIST \"\" % RETURN (STATUS (MESSAGES SIZE))\n" LEAF("INBOX") "S: * STATUS \"INBOX\" (MESSAGES 1 SIZE 5)\n"
	ROW("\\HasChildren \\Noselect \\NonExistent", "a") OK "C: a LIST \"\" % RETURN (STATUS)\nS: a" SYNTAX "C: a LIST \"\" % RETURN (STATUS (X))\nS: a" SYNTAX
	"C: a LIST \"\" INBOX RETURN (STATUS (APPENDLIMIT) CHILDREN)\n" LEAF("INBOX") "S: * STATUS \"INBOX\" (APPENDLIMIT 100000)\n" OK LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_list")
