# SPDX-License-Identifier: GPL-2.0-or-later
IMAGE ?= localhost/porcupine

image: deb-mail
	$(Q)tools/image/assemble build/deb/porcupined_*.deb "$$(. /etc/os-release && echo "$$VERSION_CODENAME")" $(IMAGE) \
		build/image/porcupine.tar

.PHONY: image
