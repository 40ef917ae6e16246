# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,node_settings,tests/unit/node/settings.c porcupined/node/settings.c porcupined/node/settings_check.c tools/lib/keel/credential.c porcupined/node/problem_rules.c porcupined/node/problem/kind.c porcupined/node/directory_config.c porcupined/node/oauth_settings.c tools/lib/keel/base64.c porcupined/node/queue_settings.c porcupined/node/retention_settings.c porcupined/node/milters.c porcupined/node/verify_rules.c porcupined/node/dns/block_zone.c tools/lib/keel/networks.c porcupined/node/smarthost.c tools/lib/keel/endpoint.c porcupined/mail/value/address.c \
	porcupined/protocol/imap/mailbox/name.c porcupined/protocol/imap/string.c porcupined/message/utf7.c porcupined/message/utf8.c tools/lib/keel/credential.c \
	tools/lib/keel/assert.c tools/lib/keel/retired.c tools/lib/keel/setting.c tools/lib/keel/setting_file.c tools/lib/keel/text.c tools/lib/keel/disk.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,libconfig libidn2 libcrypto,-lunistring))
$(eval $(call unit,node_tls,tests/unit/node/tls.c porcupined/node/tls.c porcupined/node/tls_names.c porcupined/node/tls_server.c porcupined/node/tls_tickets.c tools/lib/keel/certificate.c tools/lib/keel/disk.c tools/lib/keel/key_pair.c tools/lib/keel/secret.c tools/lib/keel/endpoint.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,libssl libcrypto jansson,))
$(eval $(call unit,node_acme_plan,tests/unit/keys/acme/plan.c porcupined/keys/acme/plan.c,,))
$(eval $(call unit,node_acme_batch,tests/unit/keys/acme/batch.c $(patsubst %,porcupined/keys/acme/%.c,batch plan turn view),jansson libpsl,))
$(eval $(call unit,node_acme_turn,tests/unit/keys/acme/turn.c porcupined/keys/acme/turn.c,jansson,))
$(eval $(call unit,node_site_records,tests/unit/node/site_records.c porcupined/node/site/site.c porcupined/node/site/site_records.c \
	porcupined/mail/value/address.c $(patsubst %,tools/lib/keel/%.c,assert buffer cleanup credential),jansson libidn2 libcrypto,-lunistring))
$(eval $(call unit,node_health,tests/unit/daemon/health.c porcupined/daemon/health.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup heap log post thread worker),libevent libsystemd,))
$(eval $(call unit,node_tally,tests/unit/node/tally.c porcupined/node/tally.c porcupined/node/tally_key.c $(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor),libcrypto,))
$(eval $(call unit,node_scheduler,tests/unit/node/scheduler.c porcupined/node/scheduler.c \
	$(patsubst %,tools/lib/keel/%.c,assert buffer cleanup heap log thread workqueue),jansson libsystemd,-Xlinker --wrap=clock_gettime))
$(eval $(call unit,node_clock,tests/unit/mail/clock.c porcupined/mail/clock_reading.c $(patsubst %,tools/lib/keel/%.c,assert buffer cleanup cursor),,))
$(eval $(call unit,node_undelete_choice,tests/unit/jobs/undelete_choice.c porcupined/jobs/undelete_choice.c,,))
$(eval $(call unit,node_cpu,tests/unit/node/cpu.c porcupined/node/cpu.c,,))
$(eval $(call unit,dav_mail_text,tests/unit/daemon/dav_mail_text.c porcupined/daemon/fronts/dav_mail_text.c porcupined/filter/dkim/author.c \
	porcupined/mail/value/address.c $(patsubst %,porcupined/message/%.c,field header) $(patsubst %,tools/lib/keel/%.c,buffer cleanup cursor),libidn2 libcrypto,-lunistring))
