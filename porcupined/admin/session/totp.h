/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Time-based one-time passwords (RFC 6238): SHA-1, six digits, 30 seconds. No I/O and no clock. */
#ifndef PORCUPINED_ADMIN_SESSION_TOTP_H
#define PORCUPINED_ADMIN_SESSION_TOTP_H

#include <stdbool.h>
#include <stdint.h>

#define TOTP_SECRET_BYTES 20
#define TOTP_SECRET_SIZE 33 /* in base32 */

struct totp {
	const char *secret; /* base32 */
	int64_t step;       /* of the last accepted code */
	int64_t debt;       /* Unix seconds at which the wrong codes are forgotten */
};

enum totp_verdict { TOTP_ACCEPTED, TOTP_WRONG, TOTP_USED, TOTP_LIMITED };

/* Returns false if out of memory. */
bool totp_secret_format(const char bytes[TOTP_SECRET_BYTES], char out[TOTP_SECRET_SIZE]);
bool totp_secret_is_valid(const char *secret);
/* Ignores spaces in the code. The caller stores the changed state before it reveals the verdict. */
enum totp_verdict totp_verify(struct totp *totp, const char *code, int64_t now);

#endif
