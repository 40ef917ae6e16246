# SPDX-License-Identifier: GPL-2.0-or-later
DASHBOARD := $(patsubst %,porcupined/dashboard/%.c,history page plot)
$(eval $(call library,dashboard,$(DASHBOARD)))
$(eval $(call install,porcupined/dashboard/porcupine-alerts.yml,$(DATADIR)/osnc,644))
