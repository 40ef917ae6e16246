#!/usr/bin/python3 -BEsXutf8
# SPDX-License-Identifier: GPL-2.0-or-later
"""Copies accounts from an IMAP service to a Porcupine site with mbsync; see porcupine-imapcopy(8)."""
import argparse
import concurrent.futures
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from account import Account
from inputs import FAILURES, PROGRAM, Failure, addresses_read, settings_read
from names import rules_read


def mbsync_has_utf8() -> bool:
	if not shutil.which("mbsync"):
		raise Failure("mbsync not found: install it (apt install isync libsasl2-modules)")
	version = tuple(map(int, re.findall(r"\d+", subprocess.getoutput("mbsync --version"))))
	if version < (1, 4):
		raise Failure("mbsync does not report version 1.4 or later")
	return version >= (1, 5)


def main() -> int:
	parser = argparse.ArgumentParser(PROGRAM, description="Copy accounts from the IMAP service in old.conf to the site in "
					 "new.conf. Both files are in the current directory.")
	parser.add_argument("--list", action="store_true", help="only print where each folder would go")
	parser.add_argument("--jobs", type=int, default=4, metavar="N", help="copy N accounts at a time (default: 4)")
	parser.add_argument("addresses", nargs="*", metavar="ADDRESS", help='default: those in the file "accounts"')
	options = parser.parse_intermixed_args()
	if options.jobs < 1:
		parser.error("--jobs must be at least 1")
	signal.signal(signal.SIGINT, signal.SIG_DFL)  # Python would first wait for all accounts
	os.umask(0o077)
	try:
		settings = {side: settings_read(Path(f"{side}.conf")) for side in ("old", "new")}
		rules_read(Path("names"))
		has_utf8 = mbsync_has_utf8()
		accounts = [Account(address, settings, has_utf8) for address in addresses_read(options.addresses)]
	except FAILURES as error:
		sys.exit(f"{PROGRAM}: {error}")

	with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
		for future in concurrent.futures.as_completed(pool.submit(account.run, options.list) for account in accounts):
			for line in future.result().lines:
				# A folder's name must not control the terminal, or forge a line.
				print(re.sub(r"[\0-\x1f\x7f-\x9f\u2028\u2029]", lambda match: ascii(match[0])[1:-1], line), flush=True)
	if failed := sum(not account.is_complete for account in accounts):
		sys.exit(f"{PROGRAM}: {failed} of {len(accounts)} accounts are incomplete")
	if len(accounts) > 1 and not options.list:
		print(f"all {len(accounts)} accounts are complete")
	return 0


if __name__ == "__main__":
	sys.exit(main())
