# SPDX-License-Identifier: GPL-2.0-or-later
"""The rules of cluster_history.py for accounts whose address changes. "account" is always the first address.

  rename  account address      from the first attempt until the rename is known to be complete; they do not overlap
  login   account address ok   with the right password; a temporary failure is not recorded

Mail for any address that an account has had is a "send" to that account, so the other rules cover its messages.
"""
import math
from collections.abc import Iterator
from typing import Any

Event = dict[str, Any]
VERDICTS = {"ADDRESS": "a login succeeds under an address that the account lacks, or fails under the one that it has"}


def addresses_possible(account: str, renames: list[Event], login: Event) -> set[str]:
	"""Returns the addresses that the account may have had during the login. The renames are in order."""
	addresses = [account, *(rename["address"] for rename in renames)]
	starts = [-math.inf, *(rename["begin"] for rename in renames)]
	ends = [*(rename["end"] for rename in renames), math.inf]
	return {address for address, start, end in zip(addresses, starts, ends)
		if start <= login["end"] and login["begin"] <= end}


def logins_check(account: str, renames: list[Event], logins: list[Event]) -> Iterator[tuple[Event, str]]:
	"""Yields each wrong login with its reason."""
	for login in logins:
		address, possible = login["address"], addresses_possible(account, renames, login)
		if login["ok"] and address not in possible:
			yield login, f"succeeds while the address is {' or '.join(sorted(possible))}"
		if not login["ok"] and possible == {address}:
			yield login, "is refused"
		if login["ok"] and len(possible) > 1:
			yield from reversal_check(renames, logins, login)


def reversal_check(renames: list[Event], logins: list[Event], login: Event) -> Iterator[tuple[Event, str]]:
	"""Within one rename, the old address must not work after the new one has."""
	for rename in renames:
		if not rename["begin"] <= login["begin"] <= login["end"] <= rename["end"] or login["address"] == rename["address"]:
			continue
		if any(other["ok"] and other["address"] == rename["address"] and
		       rename["begin"] <= other["begin"] <= other["end"] < login["begin"] for other in logins):
			yield login, f"succeeds after one as {rename['address']}"
