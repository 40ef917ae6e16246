# SPDX-License-Identifier: GPL-2.0-or-later
DASHBOARD := $(sources)
$(eval $(call library,dashboard,$(DASHBOARD)))
$(eval $(call install,porcupined/admin/dashboard/porcupine-alerts.yml,$(DATADIR)/osnc,644))
