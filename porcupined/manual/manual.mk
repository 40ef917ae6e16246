# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call program,porcupined-manual,$(sources) porcupined/node/settings.c,keel))
$(eval $(call install_generated_page,porcupined.conf.5,porcupined-manual))
$(eval $(call install_generated_page,porcupined-metrics.7,porcupined-manual))
