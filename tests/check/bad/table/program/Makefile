# SPDX-License-Identifier: GPL-2.0-or-later
print-%:
	@echo build/default/unit/a
