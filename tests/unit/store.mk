# SPDX-License-Identifier: GPL-2.0-or-later
COMMA := ,
store_KEEL := $(addprefix tools/lib/keel/,assert.c base64.c buffer.c cleanup.c cursor.c descriptor.c disk.c files.c files_request.c \
	log.c metric.c thread.c workqueue.c)
store_MESSAGE := $(addprefix porcupined/message/,charset.c date.c header.c trace.c transfer.c utf7.c utf8.c word.c)

store_ARCHIVES := $(patsubst %,$(B)/lib/lib%.a,mail auth keel)

# $(call store_unit,NAME,FILES of tests/unit/store,LDLIBS): a test of the store as a whole
store_unit = $(eval $(call unit,store_$(1),$(addprefix tests/unit/store/,$(2) fixture.c) $(store_SRCS) $(TRANSFER) $(store_KEEL) $(store_MESSAGE),$(store_PKGS) jansson libevent libidn2 libsystemd,$(TRANSFER_LIBS) -lunistring $(3))) \
	$(eval $(B)/unit/store_$(1): $(store_ARCHIVES))

$(call store_unit,store,store.c image.c)
$(call store_unit,account,account.c)
$(call store_unit,apply,apply.c)
$(call store_unit,rows,rows.c)
$(call store_unit,mailbox,mailbox.c box.c image.c)
$(call store_unit,message,message.c box.c image.c)
$(call store_unit,flags,flags.c box.c image.c)
$(call store_unit,filing,filing.c box.c image.c)
$(call store_unit,values,values.c box.c image.c)
$(call store_unit,watch,watch.c box.c image.c)
store_DISK := $(addprefix -Wl$(COMMA)--wrap=,pwritev pwrite write fdatasync fsync ftruncate renameat unlinkat posix_fallocate copy_file_range mdb_env_sync)
$(call store_unit,property,property.c model.c verdict.c disk.c,$(store_DISK))
$(call store_unit,crash,crash.c model.c verdict.c disk.c,$(store_DISK))
$(call store_unit,errors,errors.c model.c verdict.c disk.c image.c,$(store_DISK))
$(call store_unit,snapshot,snapshot.c disk.c,$(store_DISK))
$(call store_unit,command,command.c proposer.c disk.c image.c power.c,$(store_DISK))
$(call store_unit,replica,replica.c disk.c image.c,$(store_DISK))
$(call store_unit,merge,merge.c proposer.c)
$(call store_unit,split,split.c proposer.c disk.c image.c,$(store_DISK))
$(call store_unit,progress,progress.c proposer.c disk.c,$(store_DISK))
$(call store_unit,handover,handover.c image.c)
$(call store_unit,export,export.c)
$(call store_unit,maildir,maildir.c box.c image.c)
$(call store_unit,scripts,scripts.c box.c image.c)
$(call store_unit,damage,damage.c image.c model.c verdict.c)
$(call store_unit,manifest,manifest.c image.c)
$(call store_unit,extras,extras.c image.c)
$(call store_unit,past,past.c image.c)
$(call store_unit,bytes,bytes.c image.c)
$(call store_unit,together,together.c image.c,-Wl$(COMMA)--wrap=index_read -Wl$(COMMA)--wrap=index_commit)
$(call store_unit,room,room.c,$(addprefix -Wl$(COMMA)--wrap=,fstatvfs index_move_body))

$(eval $(call unit,store_folder,tests/unit/store/folder.c porcupined/admin/transfer/folder.c $(patsubst %,porcupined/message/%.c,utf7 utf8) $(addprefix tools/lib/keel/,buffer.c cleanup.c)))
$(eval $(call unit,store_scan,tests/unit/store/scan.c $(addprefix porcupined/store/,crc32c.c footer.c record.c scan.c) $(addprefix tools/lib/keel/,buffer.c cleanup.c cursor.c)))
$(eval $(call unit,store_record,tests/unit/store/record.c porcupined/store/record.c porcupined/store/crc32c.c $(addprefix tools/lib/keel/,buffer.c cleanup.c cursor.c)))
$(eval $(call unit,store_footer,tests/unit/store/footer.c $(addprefix porcupined/store/,crc32c.c footer.c record.c) $(addprefix tools/lib/keel/,buffer.c cleanup.c cursor.c)))
$(eval $(call unit,store_life,tests/unit/store/life.c porcupined/store/life.c porcupined/store/crc32c.c $(addprefix tools/lib/keel/,cleanup.c),,-Wl$(COMMA)--wrap=sync_file_range))
