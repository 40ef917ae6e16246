# SPDX-License-Identifier: GPL-2.0-or-later
N := porcupined
T := tests/unit/node
KEEL_BASE := tools/lib/keel/buffer.c tools/lib/keel/cleanup.c
$(eval $(call unit,node_limits,$(T)/limits.c $(N)/net/limits.c $(KEEL_BASE),,))
$(eval $(call unit,node_linger,$(T)/linger.c $(N)/net/linger.c,libevent,))
$(eval $(call unit,node_maildrop,$(T)/maildrop.c $(N)/mail/maildrop.c $(KEEL_BASE),,))
$(eval $(call unit,node_settings,$(T)/settings.c $(N)/node/settings.c $(N)/node/milters.c $(N)/node/networks.c $(N)/node/smarthost.c tools/lib/keel/endpoint.c porcupined/auth/address.c \
	$(N)/imap/name.c $(N)/imap/string.c $(N)/message/utf7.c $(N)/message/utf8.c tools/lib/keel/credential.c \
	tools/lib/keel/setting.c tools/lib/keel/setting_file.c $(KEEL_BASE),libconfig libidn2 libcrypto,-lunistring))
$(eval $(call unit,node_hosts,$(T)/hosts.c $(N)/outbound/hosts.c $(N)/node/smarthost.c porcupined/queue/route.c,,))
$(eval $(call unit,node_submission,$(T)/submission.c $(N)/serve/submission.c $(patsubst %,porcupined/message/%.c,date field) \
	tools/lib/keel/cursor.c $(KEEL_BASE),,))
$(eval $(call unit,node_tls,$(T)/tls.c $(N)/node/tls.c tools/lib/keel/certificate.c tools/lib/keel/key_pair.c tools/lib/keel/secret.c tools/lib/keel/endpoint.c $(KEEL_BASE),libssl libcrypto,))
$(eval $(call unit,node_dispatch,$(T)/dispatch.c $(N)/outbound/claim.c $(N)/outbound/dispatch.c $(N)/queue/entry.c tools/lib/keel/log.c $(KEEL_BASE),\
	libevent libssl libcrypto jansson libconfig libsystemd,))
$(eval $(call unit,node_settle,$(T)/settle.c $(N)/outbound/dsn.c $(N)/outbound/settle.c $(N)/delivery/envelope.c $(N)/delivery/envelope_entry.c tools/lib/keel/arena.c tools/lib/keel/cursor.c $(N)/smtp/dsn.c $(N)/queue/entry.c \
	$(N)/auth/address.c $(patsubst %,porcupined/message/%.c,date field header trace) porcupined/queue/report.c \
	porcupined/queue/route.c tools/lib/keel/log.c $(KEEL_BASE),libssl libcrypto jansson libconfig libsystemd libidn2,-lunistring))
$(eval $(call unit,node_parse_cache,tests/unit/node/parse_cache.c porcupined/node/parse_cache.c tools/lib/keel/buffer.c,,))
$(eval $(call unit,node_script_cache,$(T)/script_cache.c $(N)/delivery/script_cache.c $(SIEVE) $(MESSAGE) $(SIEVE_KEEL) tools/lib/keel/cleanup.c,libpcre2-8 libcrypto,-lunistring))
