# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,itip_change,tests/unit/itip/change.c tests/unit/itip/office.c $(ITIP_ALL),libical expat,-lunistring))
$(eval $(call unit,itip_receive,tests/unit/itip/receive.c tests/unit/itip/office.c $(ITIP_ALL),libical expat,-lunistring))
$(eval $(call unit,itip_self,tests/unit/itip/self.c tests/unit/itip/office.c $(ITIP_ALL),libical expat,-lunistring))
$(eval $(call unit,itip_model,tests/unit/itip/model.c tests/unit/itip/office.c $(ITIP_ALL),libical expat,-lunistring))
