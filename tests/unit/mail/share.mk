# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,share,tests/unit/mail/share/share.c porcupined/mail/share/share.c tools/lib/keel/buffer.c,,))
