# SPDX-License-Identifier: GPL-2.0-or-later
# Compiles through ccache, where it is installed, so that a fresh clone reuses the objects of other checkouts.
# OSNC_CACHE=0 turns it off, and so does the build of a Debian package.

CCACHE_DIR ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/osnc/ccache
CCACHE_MAXSIZE ?= 2G

# The directory, or its nearest parent that exists, must be the user's own: sudo can keep HOME, and files of root would
# then spoil the cache for its owner.
ccache_find = $(shell at='$(CCACHE_DIR)'; while [ ! -e "$$at" ]; do at=$$(dirname "$$at"); done; \
	[ -d "$$at" ] && [ -O "$$at" ] && [ -w "$$at" ] && command -v ccache)
CCACHE := $(if $(filter 0,$(OSNC_CACHE))$(DEB_BUILD_ARCH),,$(ccache_find))

ifneq ($(CCACHE),)
export CCACHE_DIR CCACHE_MAXSIZE
# The checkout's directory is neither in the hash nor in the debug information, which would name the first checkout.
export CCACHE_NOHASHDIR := 1
export CCACHE_IGNOREOPTIONS := -fdebug-prefix-map=*
$(B)/%.o: override CFLAGS += '-fdebug-prefix-map=$(CURDIR)=.'
build/bpf/%.bpf.o: override BPFFLAGS += '-fdebug-prefix-map=$(CURDIR)=.'
endif
