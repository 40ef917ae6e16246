# SPDX-License-Identifier: GPL-2.0-or-later
NODE := $(patsubst %,porcupined/daemon/%.c,check cluster control dashboard discovery main postmaster review sampler services trace) \
	$(patsubst %,porcupined/serve/%.c,imap_server incoming login mailstore pop3_server smtp_server smtp_trace submission user) \
	$(patsubst %,porcupined/outbound/%.c,claim dispatch dsn hosts intake outbound queues relay relay_message settle) \
	$(patsubst %,porcupined/net/%.c,admission connection limits linger listener loop proxy resolver) \
	$(patsubst %,porcupined/node/%.c,metrics networks parse_cache rules settings site smarthost tls)
NODE += $(patsubst %,porcupined/%.c,daemon/key_watch node/keyring outbound/signing serve/signer)
NODE += $(patsubst %,porcupined/daemon/%.c,replicas replicas_backup replicas_query replicas_scrub)
NODE += $(patsubst %,porcupined/list/%.c,command hold notify post task unsubscribe)
NODE += $(patsubst %,porcupined/serve/%.c,compress recent)
NODE += $(patsubst %,porcupined/delivery/%.c,envelope envelope_entry job posting recipient) porcupined/outbound/jobs.c
NODE += $(patsubst %,porcupined/delivery/%.c,filter filter_reject filter_send filter_state script_cache) porcupined/serve/incoming_script.c
NODE += porcupined/serve/managesieve_server.c
NODE_PARTS := dashboard trace member transport shard cluster peer replica journal admin list dkim script managesieve sieve transfer handover mail queue auth smtp pop3 imap message store keel
NODE += $(patsubst %,porcupined/%.c,daemon/check_milter net/client_name node/milters)
NODE += $(patsubst %,porcupined/serve/%.c,filter_call filtering filtering_apply)
NODE_PARTS := milter $(NODE_PARTS)
NODE_PKGS := libcares libevent libevent_openssl libevent_pthreads libssl libcrypto libidn2 lmdb libzstd libconfig jansson libsystemd zlib libpcre2-8
NODE_LIBS := -lunistring -lcrypt -largon2 -lz -lbz2 -llzma -llz4 $(or $(RAFT_LIBS),-l:libraft.a)
$(eval $(call program,porcupined,$(NODE),$(NODE_PARTS),$(NODE_PKGS),$(NODE_LIBS)))
$(eval $(call install_program,porcupined,$(SBINDIR)))
$(eval $(call install,$(wildcard porcupined/daemon/porcupined*.service porcupined/daemon/porcupined*.socket),$(UNITDIR),644))
$(eval $(call install,porcupined/daemon/porcupine.conf,$(SYSUSERSDIR),644))
NODE_MAILBOXES := imap.default_mailboxes=Sent,Drafts,Trash,Junk,Archive
$(eval $(call install_settings,porcupined,porcupine,'cluster.listen=*:7025' $$(NODE_MAILBOXES) smtp.dsn=true \
	'autoconfig.listen=*:9726' limits.sessions_per_user=200 limits.failed_logins_per_user=10 \
	dashboard.listen=127.0.0.1:9727 'unsubscribe.listen=*:9729' 'managesieve.listen=*:4190' \
	sendmail.listen=unix:/run/porcupine/sendmail trace.path=/var/lib/porcupine/trace))
