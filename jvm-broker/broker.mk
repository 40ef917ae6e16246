# SPDX-License-Identifier: GPL-2.0-or-later
BROKER := $(sort $(wildcard jvm-broker/broker/*.c jvm-broker/broker/central/*.c))
$(eval $(call program,jvm-broker,$(BROKER),change archive rewrite discharge universe verify classfile security policy wire decoder keel,\
	libevent libevent_openssl libevent_pthreads libssl libcrypto libconfig jansson libsystemd libdeflate libarchive zlib liblzma libzstd libcurl libseccomp,-lbz2))
$(eval $(call install_program,jvm-broker,$(SBINDIR)))
$(eval $(call install,jvm-broker/broker/jvm-broker.service,$(UNITDIR),644))
$(eval $(call install,jvm-broker/broker/jvm-broker.conf,$(SYSUSERSDIR),644))
BROKER_COMMA := ,
$(eval $(call install_settings,jvm-broker,jvm-broker,serve.mode=attest verify.image=/usr/lib/jvm/default-java/lib/modules \
	access.networks=127.0.0.0/8$(BROKER_COMMA)::1 central.path=/var/lib/jvm-broker/central console.listen=127.0.0.1:8444 \
	central.aot=true central.prune_after=30d central.local_code=warn verify.strict=true \
	limits.client_requests=250 limits.client_connections=2000 limits.least_rate=1k))
