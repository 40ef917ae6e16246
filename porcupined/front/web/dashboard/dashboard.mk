# SPDX-License-Identifier: GPL-2.0-or-later
DASHBOARD := $(sources)
$(eval $(call library,dashboard,$(DASHBOARD)))
$(eval $(call install,$(addprefix porcupined/front/web/dashboard/porcupine-,alerts.yml grafana.json),$(DATADIR)/osnc,644))
