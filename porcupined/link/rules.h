/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules as a front gets them: only the settings of its job, and no secret. */
#ifndef PORCUPINED_LINK_RULES_H
#define PORCUPINED_LINK_RULES_H

#include "porcupined/mail/codec.h"
#include "porcupined/node/rules.h"

/* settings are those from which the rules were made. */
void link_rules_encode(struct codec *c, const struct node_settings *settings, const struct rules *rules);
/* Fills *settings for keel_settings_free(), also after an error. tls is as for rules_new(). Returns 0 or -errno. */
int link_rules_decode(struct codec *c, struct tls *tls, struct node_settings *settings, struct rules **out);

#endif
