# SPDX-License-Identifier: GPL-2.0-or-later
# Compiles through ccache, where it is installed, so that a fresh clone reuses the objects of other checkouts.
CCACHE ?= $(shell command -v ccache)
CCACHE := $(CCACHE)
ifneq ($(CCACHE),)
export CCACHE_DIR ?= $(HOME)/.cache/osnc/ccache
export CCACHE_NOHASHDIR := 1
endif
