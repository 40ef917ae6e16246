# SPDX-License-Identifier: GPL-2.0-or-later
PORCUPINECTL := $(patsubst %,tools/porcupinectl/%.c,alias alias_file cluster command delegate dkim list main script secret show sieve_test size trace)
$(eval $(call program,porcupinectl,$(PORCUPINECTL),admin dkim list script sieve transfer mail queue auth store message keel,\
	libevent libpcre2-8 libcrypto libidn2 lmdb libzstd jansson libsystemd,-lunistring -lcrypt -largon2 $(TRANSFER_LIBS)))
$(eval $(call install_program,porcupinectl,$(BINDIR)))
