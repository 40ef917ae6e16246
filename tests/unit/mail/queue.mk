# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,queue_route,tests/unit/mail/queue/route.c porcupined/mail/queue/route.c,,))
$(eval $(call unit,queue_report,tests/unit/mail/queue/report.c porcupined/mail/queue/report.c $(patsubst %,porcupined/message/%.c,date trace) tools/lib/keel/buffer.c,,))
