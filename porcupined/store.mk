# SPDX-License-Identifier: GPL-2.0-or-later
store_SRCS := $(addprefix porcupined/store/,address.c apply.c apply_mailbox.c apply_message.c body.c bucket.c command.c command_decode.c command_encode.c \
	commit.c compact.c crc32c.c digest.c document.c flags.c footer.c guard.c import.c index.c indexer.c install.c keeper.c life.c live.c \
	mailbox.c manifest.c metrics.c names.c reader.c rebuild.c record.c recover.c renew.c replica.c salvage.c scan.c scrub.c \
	segment.c snapshot.c store.c stream.c txn.c txn_report.c watch.c)
store_SRCS += $(addprefix porcupined/store/,attribute.c bodies.c expunged.c)
store_SRCS += $(addprefix porcupined/store/,merge.c merge_survey.c range.c segment_share.c snapshot_set.c split.c)
store_SRCS += $(addprefix porcupined/store/,commit_wait.c handover.c hidden.c)
store_SRCS += $(addprefix porcupined/store/,filing.c filing_place.c filing_text.c property.c property_index.c)
store_SRCS += $(addprefix porcupined/message/,use.c utf7.c utf8.c)
store_PKGS := lmdb libzstd libcrypto

$(eval $(call library,store,$(store_SRCS)))
