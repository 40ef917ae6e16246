# SPDX-License-Identifier: GPL-2.0-or-later
SENDMAIL := $(patsubst %,tools/sendmail/%.c,compose main record send spool spool_client spool_delivery spool_entry \
	spool_notice spool_report submit)
$(eval $(call program,porcupine-sendmail,$(SENDMAIL),smtp message keel,,))
$(eval $(call install_program,porcupine-sendmail,$(SBINDIR)))
$(eval $(call install,tools/sendmail/porcupine-spool.service,$(UNITDIR),644))
