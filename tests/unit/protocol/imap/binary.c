// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

/* clang-format off */
#define FETCHED(items, response) "C: a FETCH 1 " items "\nS: * 1 FETCH (" response ")\nS: a OK Fetched\n"
#define BAD(items) "C: a FETCH 1 " items "\nS: a" SYNTAX
#define MIXED "M: Content-Type: multipart/mixed; boundary=x\\r\\n\\r\\n"
#define PART(fields, body) "--x\\r\\n" fields "\\r\\n" body "\\r\\n"
#define ENCODING(name) "Content-Transfer-Encoding: " name "\\r\\n"
#define TYPE(name) "Content-Type: " name "\\r\\n"
#define END "--x--\\r\\n\n"
#define PARTS \
	MIXED PART(ENCODING("Quoted-Printable"), "caf=E9 au=\\r\\n lait") PART(ENCODING("base64 (data)"), "YQBi\\r\\nYw==") PART("", "") \
	PART(TYPE("message/rfc822"), ENCODING("base64") "\\r\\naW4=") END SELECT("1", UNSEEN("1"), "2", "1")

static const struct dialogue dialogues[] = {
{ "3516-4.2 BINARY decodes a part; ranges and sizes count decoded bytes",
	PARTS FETCHED("BINARY.PEEK[1]", "BINARY[1] {12}\nS: caf\\xe9 au lait") FETCHED("BINARY.PEEK[2]", "BINARY[2] ~{4}\nS: a\\x00bc")
	FETCHED("BINARY.PEEK[2]<2.1>", "BINARY[2]<2> {1}\nS: b") FETCHED("binary.peek[2]<9.1>", "BINARY[2]<9> {0}\nS: ")
	FETCHED("(BINARY.SIZE[2] BINARY.SIZE[1] BINARY.SIZE[3])", "BINARY.SIZE[2] 4 BINARY.SIZE[1] 12 BINARY.SIZE[3] 0")
	FETCHED("(BINARY.PEEK[4.1] BODY.PEEK[4.1])", "BINARY[4.1] {2}\nS: in BODY[4.1] {4}\nS: aW4=") LOGOUT },
{ "3516-4.2 containers go out as they are; a missing part is NIL",
	PARTS FETCHED("BINARY.PEEK[]<0.7>", "BINARY[]<0> {7}\nS: Content")
	FETCHED("BINARY.PEEK[4]", "BINARY[4] {41}\nS: Content-Transfer-Encoding: base64\nS: \nS: aW4=")
	FETCHED("(BINARY.PEEK[5] BINARY.SIZE[1.1])", "BINARY[5] NIL BINARY.SIZE[1.1] 0") LOGOUT },
{ "3516-4.2 BINARY sets Seen; its syntax",
	SELECT_ONE FETCHED("BINARY.SIZE[]", "BINARY.SIZE[] 13") FETCHED("BINARY[1]<0.3>", "BINARY[1]<0> {3}\nS: one FLAGS (\\Seen)")
	BAD("BINARY") BAD("BINARY[TEXT]") BAD("BINARY[1.MIME]") BAD("BINARY[1.]") BAD("BINARY[0]") BAD("BINARY.SIZE[1]<0.1>") LOGOUT },
{ "3516-4.3 an unknown encoding is refused; the other messages come",
	"M: " ENCODING("x-uuencode") "\\r\\nbegin\n" ONE SELECT("2", UNSEEN("1"), "3", "2")
	"C: a FETCH 1:2 BINARY.SIZE[1]\nS: * 2 FETCH (BINARY.SIZE[1] 5)\nS: a NO [UNKNOWN-CTE] Unknown transfer encoding\n" LOGOUT },
{ "8970-3 PREVIEW shows the first readable text",
	MIXED PART("Content-Disposition: attachment\\r\\n", "notes") PART(TYPE("image/png"), "PNG") PART("", " ")
	PART(TYPE("text/html; charset=iso-8859-1") ENCODING("quoted-printable"), "<p>Caf=E9<br>at\\r\\nten") PART("", "later") END
	"M: " TYPE("application/pdf") "\\r\\nPDF\n" ONE SELECT("3", UNSEEN("1"), "4", "3")
	FETCHED("PREVIEW", "PREVIEW {12}\nS: Caf\\xc3\\xa9 at ten")
	"C: a FETCH 2:3 (PREVIEW (LAZY) FLAGS)\nS: * 2 FETCH (PREVIEW \"\" FLAGS ())\nS: * 3 FETCH (PREVIEW \"one\" FLAGS ())\nS: a OK Fetched\n"
	BAD("(PREVIEW ())") BAD("(PREVIEW (FUZZY))") LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_binary")
