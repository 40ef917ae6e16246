# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,delivery_script_cache,tests/unit/front/delivery/script_cache.c porcupined/front/delivery/script_cache.c $(SIEVE) $(MESSAGE) $(SIEVE_KEEL) tools/lib/keel/cleanup.c,libcrypto,-lunistring))
$(eval $(call unit,delivery_account_records,tests/unit/account/records.c porcupined/account/login_history.c porcupined/mail/script/preset.c tools/lib/keel/buffer.c))
