# SPDX-License-Identifier: GPL-2.0-or-later
K := tools/lib/keel
T := tests/unit/keel
WRAP_REALLOC := -Wl,--wrap=realloc
WRAP_MALLOC := -Wl,--wrap=malloc
WRAP_HEAP := -Wl,--wrap=malloc,--wrap=realloc,--wrap=free,--wrap=mallopt,--wrap=malloc_usable_size
$(eval $(call unit,keel_arena,$(T)/arena.c $(K)/arena.c,,$(WRAP_MALLOC)))
$(eval $(call unit,keel_http_message,$(T)/http_message.c $(K)/http_message.c $(K)/buffer.c,,$(HTTP_LIBS)))
$(eval $(call unit,keel_buffer,$(T)/buffer.c $(K)/buffer.c,,$(WRAP_REALLOC)))
$(eval $(call unit,keel_base64,$(T)/base64.c $(K)/base64.c $(K)/buffer.c,,))
$(eval $(call unit,keel_credential,$(T)/credential.c $(K)/credential.c $(K)/buffer.c,,-lunistring))
$(eval $(call unit,keel_sasl,$(T)/sasl.c $(K)/sasl.c $(K)/base64.c $(K)/credential.c $(K)/buffer.c,,-lunistring))
$(eval $(call unit,keel_text,$(T)/text.c $(K)/text.c $(K)/utf8.c $(K)/buffer.c,,-lunistring))
$(eval $(call unit,keel_cursor,$(T)/cursor.c $(K)/cursor.c,,))
$(eval $(call unit,keel_assert,$(T)/assert.c $(K)/assert.c,,))
$(eval $(call unit,keel_clock,$(T)/clock.c,,-Xlinker --wrap=clock_gettime))
$(eval $(call unit,keel_number,$(T)/number.c,,))
$(eval $(call unit,keel_networks,$(T)/networks.c $(K)/networks.c $(K)/buffer.c,,))
$(eval $(call unit,keel_share,$(T)/share.c $(patsubst %,$(K)/%.c,assert buffer networks share),,))
$(eval $(call unit,keel_heap,$(T)/heap.c $(K)/heap.c $(K)/thread.c $(K)/assert.c,,$(WRAP_HEAP)))
$(eval $(call unit,keel_thread,$(T)/thread.c $(K)/heap.c $(K)/thread.c $(K)/parallel.c $(K)/assert.c,,))
$(eval $(call unit,keel_workqueue,$(T)/workqueue.c $(patsubst %,$(K)/%.c,workqueue heap thread assert cleanup),,-Xlinker --wrap=pthread_create))
WRAP_KEEL_DISK := -Wl,--wrap=read,--wrap=write,--wrap=pwrite,--wrap=fsync,--wrap=renameat,--wrap=remove
$(eval $(call unit,keel_disk,$(T)/disk.c $(K)/disk.c $(K)/buffer.c $(K)/cleanup.c,,$(WRAP_KEEL_DISK)))
$(eval $(call unit,keel_cleanup,$(T)/cleanup.c $(K)/cleanup.c,,))
$(eval $(call unit,keel_certificate,$(T)/certificate.c $(K)/certificate.c $(K)/disk.c $(K)/buffer.c $(K)/cleanup.c,libcrypto,))
$(eval $(call unit,keel_endpoint,$(T)/endpoint.c $(K)/endpoint.c $(K)/buffer.c $(K)/cleanup.c,,))
$(eval $(call unit,keel_worker_turn,$(T)/worker_turn.c $(K)/worker.c $(K)/post.c $(K)/heap.c $(K)/thread.c $(K)/assert.c $(K)/cleanup.c,libevent libevent_pthreads,))
$(eval $(call unit,keel_worker,$(T)/worker.c $(K)/worker.c $(K)/post.c $(K)/heap.c $(K)/thread.c $(K)/assert.c $(K)/cleanup.c,libevent libevent_pthreads,))
$(eval $(call unit,keel_post,$(T)/post.c $(K)/post.c $(K)/cleanup.c,libevent,-Xlinker --wrap=read -Xlinker --wrap=write))
$(eval $(call unit,keel_log,$(T)/log.c $(K)/log.c,libsystemd,))
$(eval $(call unit,keel_metric,$(T)/metric.c $(K)/metric.c $(K)/buffer.c,,))
$(eval $(call unit,keel_extack,$(T)/extack.c $(K)/extack.c $(K)/buffer.c $(K)/cleanup.c,libnl-genl-3.0,))
$(eval $(call unit,keel_netlink,$(T)/netlink.c $(K)/netlink.c $(K)/extack.c $(K)/buffer.c $(K)/cleanup.c,libnl-genl-3.0,))
$(eval $(call unit,keel_rtnetlink,$(T)/rtnetlink.c $(K)/rtnetlink.c $(K)/extack.c $(K)/buffer.c $(K)/cleanup.c,libnl-genl-3.0,))
$(eval $(call unit,keel_option,$(T)/option.c $(K)/option.c $(K)/buffer.c,,))
$(eval $(call unit,keel_subcommand,$(T)/subcommand.c $(wildcard $(K)/subcommand*.c) $(K)/option.c $(K)/buffer.c,,))
KEEL_SETTING := $(K)/assert.c $(K)/retired.c $(K)/setting.c $(K)/setting_file.c $(K)/text.c $(K)/buffer.c $(K)/cleanup.c $(K)/disk.c
$(eval $(call unit,keel_retired,tests/unit/keel/retired.c $(KEEL_SETTING),libconfig,))
WRAP_ALLOCATION := -Wl,--wrap=calloc,--wrap=realloc,--wrap=strdup,--wrap=strndup
$(eval $(call unit,keel_setting,$(T)/setting.c $(KEEL_SETTING),libconfig,$(WRAP_ALLOCATION)))
$(eval $(call unit,keel_files,$(T)/files.c $(patsubst %,$(K)/%.c,buffer cleanup descriptor disk files files_request),,))
KEEL_CONTROL := $(K)/control.c $(K)/control_bind.c $(K)/control_client.c $(K)/descriptor.c $(K)/buffer.c $(K)/cleanup.c
$(eval $(call unit,keel_control_client,$(T)/control_client.c $(KEEL_CONTROL),libevent libevent_pthreads jansson,))
$(eval $(call unit,keel_control,$(T)/control.c $(KEEL_CONTROL),libevent libevent_pthreads jansson,))
KEEL_SERVICE := $(K)/service.c $(patsubst %,$(K)/%.c,disk service_check service_last_good service_timeout service_user preflight secret endpoint cleanup assert heap thread) $(K)/log.c $(K)/option.c $(KEEL_SETTING)
$(eval $(call unit,keel_service,$(T)/service.c $(T)/tinyd.c $(KEEL_SERVICE),libevent libevent_pthreads libconfig libsystemd,))
