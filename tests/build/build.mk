# SPDX-License-Identifier: GPL-2.0-or-later
# tests/run builds this first. Several tests run `make install`, and would otherwise generate its files at the same time.
test-programs: programs $$(TEST_PROGRAMS) $$(install_sources)

.PHONY: test-programs
