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

# Computed once, and only if something is compiled.
SYSTEM_HEADERS ?= /usr/include /usr/local/include
system_headers_id = $(eval system_headers_id := \
	$$(shell find $(wildcard $(SYSTEM_HEADERS)) ! -type d -printf '%p %s %T@\n' | cksum | tr ' ' -))$(system_headers_id)

ifneq ($(CCACHE),)
export CCACHE_DIR CCACHE_MAXSIZE
# The checkout's directory is neither in the hash nor in the debug information, which would name the first checkout.
export CCACHE_NOHASHDIR := 1
export CCACHE_IGNOREOPTIONS := -fdebug-prefix-map=*
$(B)/%.o: override CFLAGS += '-fdebug-prefix-map=$(CURDIR)=.'
# In depend mode a miss needs no second run of the preprocessor, which is a fifth of a first build. ccache then hashes
# only the headers that -MMD lists, so the namespace stands for the system's.
$(B)/%.o: export CCACHE_DEPEND := 1
$(B)/%.o: export CCACHE_NAMESPACE = $(system_headers_id)
build/bpf/%.bpf.o: override BPFFLAGS += '-fdebug-prefix-map=$(CURDIR)=.'
endif
