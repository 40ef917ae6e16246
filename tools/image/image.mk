# SPDX-License-Identifier: GPL-2.0-or-later
IMAGE ?= localhost/porcupine

image: $(B)/bin/porcupined $(B)/bin/porcupinectl $(B)/etc/porcupined.conf
	$(Q)tools/image/assemble $(B) $(IMAGE) build/image

.PHONY: image
