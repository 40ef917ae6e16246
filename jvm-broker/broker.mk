# SPDX-License-Identifier: GPL-2.0-or-later
BROKER := $(patsubst %,jvm-broker/broker/%.c,cache check control digest fetch jar main manifest metrics order path policy report server settings \
	signer site upstream)
$(eval $(call program,jvm-broker,$(BROKER),change archive rewrite discharge universe verify classfile keel,\
	libevent libevent_openssl libevent_pthreads libssl libcrypto libconfig jansson libsystemd libdeflate,))
$(eval $(call install,$(B)/bin/jvm-broker,$(SBINDIR),755))
$(eval $(call install,jvm-broker/broker/jvm-broker.service,$(UNITDIR),644))
$(eval $(call install,jvm-broker/broker/jvm-broker.conf,$(SYSUSERSDIR),644))
$(eval $(call install_settings,jvm-broker,jvm-broker))
