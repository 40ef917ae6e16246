# SPDX-License-Identifier: GPL-2.0-or-later
"""The oracle of the translator, and the packets that it works on."""
