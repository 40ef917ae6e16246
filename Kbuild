# SPDX-License-Identifier: GPL-2.0-only
# The product's modules, for `make -C /lib/modules/VERSION/build M=$PWD` and for `make modules` (kmod/kmod.mk).
include $(KBUILD_EXTMOD)/version.mk

# Includes are relative to the top, as everywhere (-I and not -iquote: sparse knows only the former).
subdir-ccflags-y += -I$(KBUILD_EXTMOD) -DOSNC_VERSION='"$(OSNC_VERSION)"'
obj-m += $(if $(wildcard $(KBUILD_EXTMOD)/kmod/Kbuild),kmod/)

# For the test kernels only: some test modules disable the product's checks.
ifeq ($(OSNC_TEST_BUILD),y)
subdir-ccflags-y += $(if $(filter 1,$(WERROR)),-Werror)
obj-m += $(patsubst $(KBUILD_EXTMOD)/%Kbuild,%,$(wildcard $(KBUILD_EXTMOD)/tests/vm/*/Kbuild))
endif
