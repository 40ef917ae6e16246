/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks every byte of a segment in one sequential read. It only tells whether segment_repair() must look closer. */
#ifndef PORCUPINED_STORE_UPKEEP_VERIFY_H
#define PORCUPINED_STORE_UPKEEP_VERIFY_H

#include "porcupined/store/log/segment.h"
#include "porcupined/store/upkeep/repair.h"

enum verify_result { VERIFY_INTACT, VERIFY_DAMAGED, VERIFY_UNFINISHED };

struct verify {
	const struct segment *segment; /* see segment_copy_of(); its fd may have O_DIRECT */
	const struct store_id *uuid;
	struct store_scrub_cursor cursor; /* offset 0 is the beginning */
	uint64_t budget;                  /* bytes after which it stops; 0 is unlimited */
	bool digests;                     /* also check the SHA-256 of bodies */
	uint64_t records, bytes;          /* read by this call */
};

enum verify_result verify_segment(struct verify *verify);
/* Whether a body has the SHA-256 that its payload ends with. */
bool verify_digest(const struct record *record, const uint8_t *payload);

#endif
