# SPDX-License-Identifier: GPL-2.0-or-later
PEER := porcupined/peer/frame.c
$(eval $(call library,peer,$(PEER)))
