# SPDX-License-Identifier: GPL-2.0-or-later
BROKER := $(patsubst %,jvm-broker/broker/%.c,absent attestation cache cds central central_control check checksum console control \
	digest directory domain fetch gradle jar jdk_index launch lookup main manifest member metrics order page path policy product \
	repack report roster server settings signature signer site state upstream)
$(eval $(call program,jvm-broker,$(BROKER),change archive rewrite discharge universe verify classfile security policy wire keel,\
	libevent libevent_openssl libevent_pthreads libssl libcrypto libconfig jansson libsystemd libdeflate libcurl,))
$(eval $(call install_program,jvm-broker,$(SBINDIR)))
$(eval $(call install,jvm-broker/broker/jvm-broker.service,$(UNITDIR),644))
$(eval $(call install,jvm-broker/broker/jvm-broker.conf,$(SYSUSERSDIR),644))
$(eval $(call install_settings,jvm-broker,jvm-broker,serve.mode=attest verify.image=/usr/lib/jvm/default-java/lib/modules \
	central.path=/var/lib/jvm-broker/central console.listen=127.0.0.1:8444))
