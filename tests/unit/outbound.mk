# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,outbound_hosts,tests/unit/outbound/hosts.c porcupined/outbound/hosts.c porcupined/node/smarthost.c porcupined/mail/queue/route.c,,))
$(eval $(call unit,outbound_dispatch,tests/unit/outbound/dispatch.c porcupined/outbound/claim.c porcupined/outbound/destination.c porcupined/outbound/dispatch.c porcupined/outbound/holds.c porcupined/mail/queue/domains.c porcupined/node/route.c porcupined/auth/address.c porcupined/mail/queue/entry.c tools/lib/keel/log.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,\
	libevent libssl libcrypto jansson libconfig libsystemd libidn2,-lunistring))
$(eval $(call unit,outbound_settle,tests/unit/outbound/settle.c porcupined/outbound/dsn.c porcupined/outbound/settle.c porcupined/delivery/envelope.c porcupined/delivery/envelope_entry.c tools/lib/keel/arena.c tools/lib/keel/cursor.c porcupined/protocol/smtp/dsn.c porcupined/mail/queue/entry.c \
	porcupined/auth/address.c $(patsubst %,porcupined/message/%.c,date field header trace) porcupined/mail/queue/report.c \
	porcupined/mail/cluster_clock.c porcupined/mail/clock_reading.c porcupined/mail/queue/route.c tools/lib/keel/log.c tools/lib/keel/buffer.c tools/lib/keel/cleanup.c,libssl libcrypto jansson libconfig libsystemd libidn2,-lunistring))
