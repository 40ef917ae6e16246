# SPDX-License-Identifier: GPL-2.0-or-later
"""One pair for each known difference from Dovecot, in the order of Documentation/design/sieve.md."""
from .messages import Message

MESSAGE = Message("anna@example.org", "me@example.org", (
	b"Return-Path: <anna@example.org>\r\nDelivered-To: me@example.org\r\n"
	b"Received: by b; 2 Jan 2025 12:00 +0000\r\nReceived: by a; 1 Jan 2024 12:00 +0000\r\n"
	b"From: anna@example.org\r\nTo: undisclosed-recipients:;\r\nX-Address: a@b.example\r\n\r\nText\r\n"))
REQUIRE = ('require ["comparator-i;ascii-numeric", "date", "enotify", "fileinto", "index", "regex", "relational",'
	   '"variables", "copy", "imap4flags", "include", "environment", "envelope"];')
# A test and whether it holds, or commands and whether they cancel the implicit keep: here, and in Dovecot.
DIFFERENCES = [
	('string "a" "A"', True, False),
	('address :contains "to" "undisclosed"', False, True),
	('address :domain "x-address" "b.example"', True, "compile"),
	('date :index 2 :zone "+0000" "received" "year" "2024"', True, False),
	('header :index 1 :count "eq" "from" "1"', True, False),
	('string :comparator "i;ascii-casemap" :value "lt" "a" "_"', True, False),
	('allof (anyof (string :matches "a" "*", true), string "${1}" "a")', True, False),
	('string :matches "abcd" "a?x*"', False, True),
	('string :is :comparator "i;ascii-numeric" "" "x"', True, False),
	('allof (string :regex "ab" "(a|ab)", string "${1}" "ab")', False, True),
	('valid_notify_method "mailto:a@b.example?subject=%C3%BC"', True, False),
	('fileinto :copy "a"; fileinto "a";', True, False),
	('if false { set set; }', "compile", False),
	('addflag "v" "a" "b";', "compile", False),
	# Agreements that the generators do not reach.
	('allof (string :matches "abcdefghijkl" "???????????*", string "${10}${12}${32}" "jl")', True, True),
	('string "${33}" ""', True, True),
	('allof (environment :matches "phase" "?*", not environment :contains "unknown" "")', True, True),
	('global "a"; set "a" "b"; if string "${global.a}" "b" { discard; }', True, True),
	('return; discard;', False, False),
	('date "received" "week" "1"', False, False),
	('date :zone "CET" "received" "hour" "12"', True, True),
	(r'string :regex "aa" "(a)\\1"', True, True),
	('header :regex "from" "^[a-Z]{1,2000}@"', True, True),
	('envelope "auth" "me@example.org"', True, True),
	('notify "mailto:"; discard;', True, True),
	('if false { redirect ""; vacation "a"; }', False, False),
]


def differences_check(run):
	"""Returns the number of pairs whose results are not the documented ones."""
	wrong = 0
	for test, *expected in DIFFERENCES:
		plans = run(REQUIRE + (test if test.endswith((";", "}")) else f"if {test} {{ discard; }}"), MESSAGE)
		results = [plan if isinstance(plan, str) else all(action[1] != "INBOX" for action in plan) for plan in plans]
		if results != expected:
			print(f"{test}: expected {expected}, got {results}")
			wrong += 1
	return wrong
