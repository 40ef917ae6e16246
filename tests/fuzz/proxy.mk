# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,proxy,tests/fuzz/proxy.c porcupined/front/net/proxy.c porcupined/node/trace/record.c tools/lib/keel/log.c,jansson libsystemd,))
