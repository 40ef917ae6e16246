# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,nat64,tests/fuzz/nat64.c $(NAT64_CORE),,))
$(eval $(call fuzzer,nat64_ftp,tests/fuzz/nat64_ftp.c tests/unit/nat64/control.c $(NAT64_FTP),,))
$(eval $(call fuzzer,nat64_record,tests/fuzz/nat64_record.c tools/nat64ctl/log/history.c tools/nat64ctl/log/record.c $(FUZZ_KEEL),,))
$(eval $(call fuzzer,nat64_clat,tests/fuzz/nat64_clat.c $(wildcard tools/nat64ctl/clat/core/*.c) tools/lib/keel/cursor.c,,))
$(eval $(call fuzzer,nat64_mapt,tests/fuzz/nat64_mapt.c $(NAT64_CORE),,))
