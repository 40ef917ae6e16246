# SPDX-License-Identifier: GPL-2.0-or-later
IMAGE ?= localhost/porcupine

# The package has a directory of its own, so that those of make deb stay.
image:
	$(Q)tools/setup --check image
	$(Q)$(MAKE) --no-print-directory deb-mail DEB_DIR=build/image/deb
	$(Q)tools/image/assemble build/image/deb/porcupined_*.deb "$$(. /etc/os-release && echo "$$VERSION_CODENAME")" \
		$(IMAGE) build/image/porcupine.tar

.PHONY: image
