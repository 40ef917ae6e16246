# SPDX-License-Identifier: GPL-2.0-or-later
# The inbound front links no part of the store, the cluster, the accounts or the keys.
FRONT_PARTS := front_link inbound delivery net node problem script mail_wire mail queue value \
	origin dkim sieve milter smtp imap message keel
FRONT_PKGS := libseccomp libpsl libevent libevent_pthreads libssl libcrypto libidn2 libconfig jansson libsystemd
$(eval $(call program,porcupined-inbound,$(sources),$(FRONT_PARTS),$(FRONT_PKGS),-lunistring))
$(eval $(call install,$(B)/bin/porcupined-inbound,$(SBINDIR),755))
$(eval $(call install_link,porcupined.8,$(MANDIR)/man8/porcupined-inbound.8))
$(B)/bin/porcupined: | $(B)/bin/porcupined-inbound
