# SPDX-License-Identifier: GPL-2.0-or-later
# Python looks for the modules beside the link's target.
IMAPCOPY_DIR := $(DATADIR)/osnc/imapcopy
$(eval $(call install,$(filter-out %/main.py,$(wildcard tools/imapcopy/*.py)),$(IMAPCOPY_DIR),644))
$(eval $(call install,tools/imapcopy/main.py,$(IMAPCOPY_DIR),755))
$(eval $(call install_link,$(IMAPCOPY_DIR)/main.py,$(SBINDIR)/porcupine-imapcopy))
