# SPDX-License-Identifier: GPL-2.0-or-later
BROKER := $(patsubst %,jvm-broker/broker/%.c,absent attestation cache check checksum control digest directory domain fetch gradle jar lookup main \
	manifest member metrics order path policy product repack report server settings signature signer site upstream)
$(eval $(call program,jvm-broker,$(BROKER),change archive rewrite discharge universe verify classfile keel,\
	libevent libevent_openssl libevent_pthreads libssl libcrypto libconfig jansson libsystemd libdeflate libcurl,))
$(eval $(call install_program,jvm-broker,$(SBINDIR)))
$(eval $(call install,jvm-broker/broker/jvm-broker.service,$(UNITDIR),644))
$(eval $(call install,jvm-broker/broker/jvm-broker.conf,$(SYSUSERSDIR),644))
$(eval $(call install_settings,jvm-broker,jvm-broker,serve.mode=attest verify.image=/usr/lib/jvm/default-java/lib/modules))
