# SPDX-License-Identifier: GPL-2.0-or-later
NODE := $(call sources_with,domain fronts web)
NODE_PARTS := jobs search cluster_admin member handover router transport peer shard cluster replica journal \
	web_session provision admin command transfer decoder zone acme keys account openid ldap_client local store \
	front_link dashboard client_access inbound outbound list_job delivery net node problem trace \
	list_state share script mail_wire mail queue value report token origin list dkim sieve sts milter managesieve smtp pop3 imap message keel
NODE_PKGS := libseccomp libcurl libpsl libunbound libevent libevent_openssl libevent_pthreads libssl libcrypto libidn2 lmdb libzstd libconfig jose liboath jansson libsystemd zlib expat libzip
NODE_LIBS := -lldap -llber -lunistring -lcrypt -largon2 -lz -lbz2 -llzma -llz4 $(or $(RAFT_LIBS),-l:libraft.a)
$(eval $(call program,porcupined,$(NODE),$(NODE_PARTS),$(NODE_PKGS),$(NODE_LIBS)))
$(eval $(call install_program,porcupined,$(SBINDIR)))
$(eval $(call install,$(wildcard porcupined/daemon/units/porcupined*.service porcupined/daemon/units/porcupined*.socket),$(UNITDIR),644))
$(eval $(call install,porcupined/daemon/units/porcupine.conf,$(SYSUSERSDIR),644))
$(eval $(call install,porcupined/daemon/units/porcupine-fail2ban.conf,$(DATADIR)/osnc,644))
NODE_MAILBOXES := imap.default_mailboxes=Sent,Drafts,Trash,Junk,Archive
$(eval $(call install_settings,porcupined,porcupine,'cluster.listen=*:7025' $$(NODE_MAILBOXES) smtp.dsn=true \
	quota.warn_percent=90 'acme.listen=*:80' smtp.verify_routed=true reports.account=mail-reports \
	queue.dane=true queue.mta_sts=true queue.tls_required_header=true mta_sts.mode=testing 'web.listen=*:443' \
	verify.mode=junk pop3.junk=true problems.mail=true problems.check_domains=true tls_rsa.self_signed=true \
	'web.http_listen=*:80' proxy.web=true limits.memory_per_user=512M limits.front_memory_percent=25 imap.acl=true \
	'autoconfig.listen=*:9726' limits.sessions_per_user=200 limits.failed_logins_per_user=10 \
	submission.members_send_as_group=false limits.count_alias_targets=true auth.fresh_proof=true \
	dashboard.strict_requests=true directory.outside_members=true directory.max_shrink=50 restore.check_owner=true \
	submission.require_own_from=true forward.spam=false forward.keep_refused=true limits.replies_per_sender=10 \
	limits.guesses_per_client=10 limits.guesses_per_account=80 limits.nat64_prefixes=64:ff9b::/96 \
	limits.reserved_connections=100 limits.login_timeout=60 limits.least_rate=500 \
	limits.connections_per_address=200 limits.connection_wait=30 limits.login_wait=45 imap.keepalive=2m submission.allow_resent=true \
	dashboard.listen=127.0.0.1:9727 'unsubscribe.listen=*:9729' 'managesieve.listen=*:4190' \
	'portal.listen=*:9730' undelete.period=14d store.scrub_period=14d search.index_size=20G auth.login_history=true history.period=400d \
	sendmail.listen=unix:/run/porcupine/sendmail trace.path=/var/lib/porcupine/trace trace.expunges=true \
	limits.outside_recipients_per_hour=1500 limits.outside_recipients_per_day=3000))
