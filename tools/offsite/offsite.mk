# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call install,tools/offsite/porcupine-offsite,$(SBINDIR),755))
