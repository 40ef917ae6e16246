# SPDX-License-Identifier: GPL-2.0-or-later
"""A lone node under load and faults: its disk, its clients and their history."""
