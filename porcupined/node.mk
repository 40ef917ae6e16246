# SPDX-License-Identifier: GPL-2.0-or-later
NODE := $(patsubst %,porcupined/node/%.c,connection control dispatch envelope hosts imap_server limits linger listener login loop maildrop mailstore main metrics outbound pop3_server quota \
	recipient relay resolver rules settings settle smtp_server submission tls)
NODE_PARTS := admin transfer queue auth smtp pop3 imap message store keel
NODE_PKGS := libcares libevent libevent_openssl libevent_pthreads libssl libcrypto libidn2 lmdb libzstd libconfig jansson libsystemd
NODE_LIBS := -lunistring -lcrypt
$(eval $(call program,porcupined,$(NODE),$(NODE_PARTS),$(NODE_PKGS),$(NODE_LIBS)))
$(eval $(call install,$(B)/bin/porcupined,$(SBINDIR),755))
$(eval $(call install,$(wildcard porcupined/node/porcupined*.service porcupined/node/porcupined*.socket),$(UNITDIR),644))
$(eval $(call install,porcupined/node/porcupine.conf,$(PREFIX)/lib/sysusers.d,644))
