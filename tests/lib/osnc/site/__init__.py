# SPDX-License-Identifier: GPL-2.0-or-later
"""tools/lab site: the five systems as one site. Documentation/guide/site.md describes it; site.Site attaches to it."""
