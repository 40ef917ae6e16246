// SPDX-License-Identifier: GPL-2.0-or-later
/* Generates jvm-broker.conf(5) during the build. */
#include "jvm-broker/broker/settings.h"
#include "tools/lib/keel/manual.h"

int main(void)
{
	return keel_manual_generate(&(struct keel_manual){ .settings = &broker_settings_table });
}
