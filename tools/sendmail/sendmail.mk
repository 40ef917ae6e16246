# SPDX-License-Identifier: GPL-2.0-or-later
SENDMAIL := $(patsubst %,tools/sendmail/%.c,compose main submit)
$(eval $(call program,porcupine-sendmail,$(SENDMAIL),smtp message keel,,))
$(eval $(call install_program,porcupine-sendmail,$(SBINDIR)))
