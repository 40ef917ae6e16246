# SPDX-License-Identifier: GPL-2.0-or-later
"""A Maildir as Dovecot leaves it, and its comparison with the account that has imported it."""
import contextlib
import dataclasses
import imaplib
import os
import pathlib
import re
import time

from osnc import require

FLAGS = {"D": "\\Draft", "F": "\\Flagged", "R": "\\Answered", "S": "\\Seen", "a": "$Junk", "b": "Work", "c": "$label1"}
UNSUBSCRIBED = "Work"
LARGE = 300000  # bytes: more than store.body_memory


@dataclasses.dataclass
class Folder:
	path: pathlib.Path
	uidvalidity: int
	uidnext: int = 1
	messages: list = dataclasses.field(default_factory=list)  # (UID, flags, date, bytes with CRLF)


class Maildir:
	def __init__(self, path, counts, dice):
		"""counts has the number of messages for the name of each mailbox."""
		self.path, self.dice, self.count, self.folders = path, dice, 0, {}
		for name, count in counts.items():
			folder = pathlib.Path(path, "" if name == "INBOX" else "." + name.replace("/", "."))
			(folder / "cur").mkdir(parents=True)
			keywords = (keyword for letter, keyword in FLAGS.items() if letter.islower())
			(folder / "dovecot-keywords").write_text("".join(f"{n} {keyword}\n" for n, keyword in enumerate(keywords)))
			self.folders[name] = Folder(folder, dice.randrange(1, 1600000000))
			self.extend(name, count)
		pathlib.Path(path, "subscriptions").write_text(
			"V\t2\n\n" + "".join(name.replace("/", "\t") + "\n" for name in counts if name != UNSUBSCRIBED))

	def extend(self, name, count):
		"""Adds messages, with gaps between their UIDs and after the last one."""
		folder, dice = self.folders[name], self.dice
		for _ in range(count):
			uid, date = folder.uidnext + dice.randrange(3), dice.randrange(10**9, 16 * 10**8)
			letters = "".join(letter for letter in FLAGS if dice.random() < 0.3)
			size = LARGE if self.count == 1 else dice.randrange(1000)
			text = f"Subject: {name} {uid}\n\n{dice.randbytes(size // 2).hex(chr(10), 32)}\n".encode()
			file = folder.path / f"cur/{uid}.old:2,{letters}"
			file.write_bytes(text)
			os.utime(file, (date, date))
			folder.messages.append((uid, {FLAGS[letter] for letter in letters}, date, text.replace(b"\n", b"\r\n")))
			folder.uidnext = uid + 1
			self.count += 1
		folder.uidnext += 2
		rows = "".join(f"{message[0]} :{message[0]}.old\n" for message in folder.messages)
		(folder.path / "dovecot-uidlist").write_text(f"3 V{folder.uidvalidity} N{folder.uidnext}\n{rows}")

	def compare(self, node, account, ignored_flags=frozenset()):
		with node.imap(account) as client:
			for name, folder in self.folders.items():
				found = mailbox_read(client, name, ignored_flags)
				wanted = folder.uidvalidity, folder.uidnext, folder.messages
				require(found == wanted, f"{account}: {name} has {str(found)[:500]}, not {str(wanted)[:500]}")
			subscribed = {row.decode().split('"/" ')[1].strip('"') for row in client.lsub()[1] if b"Noselect" not in row}
		require(subscribed & set(self.folders) == set(self.folders) - {UNSUBSCRIBED}, f"{account} subscribes {subscribed}")
		inbox = self.folders["INBOX"]
		with contextlib.closing(node.pop3(account)) as client:
			uidls = [row.decode().split()[1] for row in client.uidl()[1]]
			client.quit()
		require(uidls == [f"{message[0]:08x}{inbox.uidvalidity:08x}" for message in inbox.messages], f"{account}: {uidls}")


def mailbox_read(client, name, ignored_flags):
	"""Returns UIDVALIDITY, UIDNEXT and the messages."""
	count = int(client.select(f'"{name}"', readonly=True)[1][0])
	numbers = [int(client.response(word)[1][0]) for word in ("UIDVALIDITY", "UIDNEXT")]
	rows = client.fetch("1:*", "(UID FLAGS INTERNALDATE BODY.PEEK[])")[1] if count else []
	messages = [(int(re.search(rb"UID (\d+)", head)[1]),
		     {flag.decode() for flag in imaplib.ParseFlags(head)} - ignored_flags,
		     time.mktime(imaplib.Internaldate2tuple(head)), text) for head, text in rows[::2]]
	return *numbers, messages
