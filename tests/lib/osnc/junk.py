# SPDX-License-Identifier: GPL-2.0-or-later
"""Generated mail of two kinds that a junk filter can tell apart. Equal numbers give equal messages."""
import random

JUNK = ("winner lottery prize pills cheap casino bonus urgent million inheritance offer click discount loan guaranteed "
	"exclusive jackpot replica investment profit").split()
WANTED = ("meeting agenda minutes project draft review schedule lunch budget report attached colleague deadline "
	  "contract workshop question summary thursday proposal regards").split()
COMMON = "the and for you with this that have from your will are not our can all about more please today".split()


def text_create(words, number, author=None, fields=""):
	dice = random.Random(f"{words[0]} {number}")
	author = author or f"s{dice.randrange(10**6)}@h{dice.randrange(10**6)}.example"
	body = "\r\n".join(dice.sample(words, 18) + dice.sample(COMMON, 5))
	return (f"{fields}From: {author}\r\nSubject: {dice.choice(COMMON)}\r\n"
		f"Content-Type: text/plain; charset=utf-8\r\n\r\n{body}\r\n").encode()


def junk_text(number, **options):
	return text_create(JUNK, number, **options)


def wanted_text(number, **options):
	return text_create(WANTED, number, **options)
