# SPDX-License-Identifier: GPL-2.0-or-later
# BPF programs: NAME.bpf.c anywhere in the tree -> build/bpf/.../NAME.bpf.o and its skeleton build/bpf/.../NAME.skel.h,
# which is included by that path without build/bpf/. One object serves both test kernels (CO-RE); vmlinux.h is always
# 6.12's, never the running kernel's.
#
#   $(call skeletons,OBJECT,NAMES)   OBJECT (a .o of ours) includes these skeletons: NAMES are sources without .bpf.c

BPF_CLANG ?= clang
BPFFLAGS := -std=gnu11 -O2 -g -target bpf -mcpu=v3 -D__TARGET_ARCH_x86 -iquote . -iquote build/bpf -I kmod/include/uapi \
	-Wall -Wextra -Werror -Wno-unused-parameter -Wno-missing-declarations
# make expands this even where nothing of BPF is built: without that kernel it is no error yet.
BPF_KERNEL = $(or $(shell kmod/scripts/kernels 6.12 2>/dev/null),none)

override CPPFLAGS += -iquote build/bpf

# Programs that load BPF are built where there is all that it takes (tools/setup kernel); elsewhere `make` leaves them out.
BPF_MISSING := $(shell PATH=$$PATH:/usr/sbin; for tool in bpftool $(BPF_CLANG); do command -v $$tool >/dev/null || echo $$tool; done; \
	for library in libbpf libelf; do pkg-config --exists $$library || echo $$library-dev; done; \
	kmod/scripts/kernels 6.12 >/dev/null 2>&1 || echo linux-image-6.12)
# `make uninstall` builds nothing, and removes these programs even if the tools are gone.
HAVE_BPF := $(if $(filter-out uninstall,$(or $(MAKECMDGOALS),all)),$(if $(BPF_MISSING),,yes),yes)
# Debian installs bpftool outside an ordinary user's PATH.
BPFTOOL := PATH="$$PATH:/usr/sbin" bpftool

define skeletons
$(1): | $(patsubst %,build/bpf/%.skel.h,$(2))
endef

build/vm/vmlinux-none:
	@echo 'there is no 6.12 kernel to make vmlinux.h from: run tools/setup kernel' >&2; false

build/bpf/vmlinux.h: $$(addprefix build/vm/vmlinux-,$$(BPF_KERNEL))
	$(say) BTF $@
	@mkdir -p $(@D)
	$(Q)$(BPFTOOL) btf dump file $< format c >$@

build/bpf/%.bpf.o: %.bpf.c build/bpf/vmlinux.h bpf/bpf.mk
	$(say) BPF $<
	@mkdir -p $(@D)
	$(Q)$(BPF_CLANG) $(BPFFLAGS) -MMD -MP -c -o $@ $<

build/bpf/%.skel.h: build/bpf/%.bpf.o
	$(say) SKEL $@
	$(Q)$(BPFTOOL) gen skeleton $< name $(subst -,_,$(notdir $*)) >$@

# What an extension is written with, and those that ship.
$(eval $(call install,bpf/include/spine.bpf.h bpf/include/spine_manifest.h,$(INCLUDEDIR)/spine,644))
ifneq ($(HAVE_BPF),)
EXTENSIONS := $(patsubst %,build/bpf/bpf/ext/%.bpf.o,counter echo router)
PROGRAMS += $(EXTENSIONS)
$(eval $(call install,$(EXTENSIONS),$(SPINEDIR),644))
else
INSTALL_OMITTED += 'left out spined, policyd and the SPINE extensions; missing: $(BPF_MISSING). Run tools/setup kernel'
endif

.PRECIOUS: build/bpf/%.bpf.o build/bpf/%.skel.h

-include $(shell find build/bpf -name '*.bpf.d' 2>/dev/null)
