# SPDX-License-Identifier: GPL-2.0-or-later
# Kernel modules, on the distribution's headers alone and with module BTF:
#
#   make modules                 for the running kernel; if it has no headers, for the installed test kernels
#   make modules KERNEL=6.1      the newest installed of a series, or a full version, or debug; several may be named
#   make modules C=2             with sparse
#   make modules-install         the product's into DESTDIR/lib/modules/VERSION/updates
#   make modules-install MODULES=nat64    only some of them
#   make modules-uninstall       removes them
#
# For a test kernel (kmod/scripts/kernels), the tests' modules are built too, and WERROR=1 makes warnings errors.
#
# Sources are mirrored (links) into build/VERSION, which is Kbuild's M=: no object lands in the tree, and kernels build
# side by side. The finished modules are build/modules/VERSION/NAME.ko.

is_test_kernel = $(or $(findstring -osnc-debug-,$(1)),$(filter $(1),$(shell kmod/scripts/kernels --test)))

# For a test kernel Kbuild leaves BTF to kmod/scripts/finish: 6.1's headers have nothing to make it with, and one way
# serves both. The variable is emptied for Kbuild's makefiles only; the C code still sees the kernel's own configuration.
KBUILD = KCFLAGS="$(KCFLAGS)" kmod/scripts/kbuild $(1) $(MAKE) --no-print-directory $(if $(Q),-s) $(2)
# The sources have no kernel-doc comments, and W=1 would start Perl for each file to check them, even on a cache hit.
KBUILD_TEST_FLAGS := W=1 cmd_checkdoc= OSNC_TEST_BUILD=y CONFIG_DEBUG_INFO_BTF_MODULES=
MODULES := nat64 spine osnc_wait
PRODUCT_MODULES := $(MODULES:=.ko)

# make expands this even where no module is built: without a kernel it is no error yet.
kernels = $(or $(shell kmod/scripts/kernels --target $(KERNEL) 2>/dev/null),none)
modules_target = $(if $(filter none,$(1)),modules-none,$(if $(call is_test_kernel,$(1)),test,product)-modules-$(1))

modules: $$(addprefix modules-,$$(kernels))

modules-none:
	$(Q)kmod/scripts/kernels --target $(KERNEL); echo 'no kernel to build modules for' >&2; false

modules-%: $$(call modules_target,$$*)
	@:

test-modules-%: build/vm/vmlinux-%
	$(say) KBUILD $*
	$(Q)kmod/scripts/mirror build/$*
	+$(Q)$(call KBUILD,$(if $(CCACHE),--ccache) $*,$(KBUILD_TEST_FLAGS))
	$(Q)kmod/scripts/finish $*

# Each module has a Kbuild run of its own, so that one's failure spares the others.
product-modules-%:
	$(say) KBUILD $*
	$(Q)kmod/scripts/mirror build/$*
	@mkdir -p build/modules/$*
	+$(Q)failed=; for module in $(PRODUCT_MODULES); do \
		rm -f build/modules/$*/$$module; \
		$(call KBUILD,$*,OSNC_MODULE=$${module%.ko}) && \
		strip --strip-debug -o build/modules/$*/$$module build/$*/kmod/$$module || failed="$$failed $$module"; \
	done; \
	[ -z "$$failed" ] || { echo "not built for $*:$$failed; MODULES='NAME...' selects the others" >&2; false; }

modules-install: $$(addprefix modules-install-,$$(kernels))

modules-install-%: modules-%
	$(Q)install -D -m 644 -t "$(DESTDIR)/lib/modules/$*/updates" $(addprefix build/modules/$*/,$(PRODUCT_MODULES))
	$(if $(DESTDIR),,$(Q)PATH="$$PATH:/usr/sbin" depmod $*)

modules-uninstall: $$(addprefix modules-uninstall-,$$(kernels))

modules-uninstall-none: modules-none
modules-uninstall-%:
	$(Q)rm -f $(addprefix "$(DESTDIR)"/lib/modules/$*/updates/,$(PRODUCT_MODULES))
	$(if $(DESTDIR),,$(Q)PATH="$$PATH:/usr/sbin" depmod $*)

build/vm/vmlinux-%: FORCE
	@mkdir -p $(@D)
	$(Q)case $* in *-osnc-debug-*) cp -u $$(dirname $$(kmod/scripts/kernels --build $*))/vmlinux $@ ;; \
	*) flock $@.lock kmod/scripts/vmlinux /boot/vmlinuz-$* $@ ;; esac

FORCE:

.PHONY: modules modules-none modules-install modules-uninstall FORCE
.PRECIOUS: build/vm/vmlinux-%

$(eval $(call install,$(wildcard kmod/include/uapi/linux/*.h),$(INCLUDEDIR)/linux,644))
