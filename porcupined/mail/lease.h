/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A property of the site that gives one holder the right to some work. Calls block, and return 0, -EBUSY if another has
 * the lease, or another -errno.
 */
#ifndef PORCUPINED_MAIL_LEASE_H
#define PORCUPINED_MAIL_LEASE_H

#include "porcupined/mail/property.h"

struct lease_type {
	const char *key;
	uint32_t seconds;    /* after the last renewal, from which on another may take it */
	uint32_t timeout_ms; /* of each call */
	/*
	 * The value has the end of the term, so that one read decides. Otherwise a contender has to see no renewal for a
	 * whole term, and no two clocks need to agree.
	 */
	bool has_end;
};

struct lease {
	const struct lease_type *type;
	struct properties site;
	struct lease_value {
		uint64_t holder; /* random */
		uint64_t end;    /* Unix seconds, little-endian; 0: released */
	} own;
	uint64_t lsn, seen; /* of the property as last read, or 0; and mail_now() of the first read with that LSN */
	uint64_t renewed;   /* mail_now() of the last lease_take(); 0 unless this is the holder */
};

void lease_init(struct lease *lease, const struct lease_type *type, struct mail *mail);
/* Also -EBUSY if another has had it since lease_take(). */
int lease_read(struct lease *lease);
/* Takes or renews the lease, on the condition that it is unchanged since the last of these calls. */
int lease_take(struct lease *lease);
/* The same as an edit, for a command that needs the lease. It borrows from *lease. */
struct store_property_edit lease_renewal(struct lease *lease);
/* After a failure here, the lease runs out. */
void lease_release(struct lease *lease);

#endif
