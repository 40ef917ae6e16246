# SPDX-License-Identifier: GPL-2.0-or-later
BR := jvm-broker/broker
T := tests/unit/broker
BROKER_KEEL := $(patsubst %,tools/lib/keel/%.c,arena base64 buffer cleanup disk)
$(eval $(call unit,broker_path,$(T)/path.c $(BR)/path.c $(BR)/digest.c $(BROKER_KEEL),libcrypto,))
$(eval $(call unit,broker_manifest,$(T)/manifest.c $(BR)/manifest.c $(BR)/digest.c $(BROKER_KEEL),libcrypto,))
WRAP_DISK := -Wl,--wrap=fsync,--wrap=renameat
$(eval $(call unit,broker_cache,$(T)/cache.c $(BR)/cache.c $(BR)/digest.c $(BROKER_KEEL),libcrypto,$(WRAP_DISK)))
LEARN_PARTS := $(patsubst %,jvm-broker/security/%.c,compile decide generalize java_learn java_policy learn mask record \
		pattern trust vocabulary) \
	$(patsubst %,tools/lib/policy/%.c,dte manifest match object parse token) tools/lib/keel/cursor.c
$(eval $(call unit,broker_learn,$(T)/learn.c $(LEARN_PARTS) $(BROKER_KEEL),,))
