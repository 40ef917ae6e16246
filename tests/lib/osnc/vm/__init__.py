# SPDX-License-Identifier: GPL-2.0-or-later
"""Helpers of the scenarios that run inside a virtual machine."""
