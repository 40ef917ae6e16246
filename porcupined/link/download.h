/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The download of an MTA-STS policy by the front "outbound". On the session's socket the core has written the host's name.
 * The front writes the result, and closes. The core closes earlier to cancel. Pure.
 * The front cannot use libcurl, which opens its own sockets and files.
 */
#ifndef PORCUPINED_LINK_DOWNLOAD_H
#define PORCUPINED_LINK_DOWNLOAD_H

#include "porcupined/mail/codec.h"
#include "porcupined/protocol/sts/sts_policy.h"
#include "porcupined/protocol/sts/sts_response.h"

#define DOWNLOAD_HOST_MAX 280
#define DOWNLOAD_RESULT_MAX (2 * STS_POLICY_BYTES_MAX + 4096)

struct download_result {
	const char *error; /* NULL if text has come */
	const char *text;
	const char *invalid; /* NULL if policy has what text says */
	struct sts_policy policy;
	bool is_local; /* the error is this node's, and says nothing about the host; the front cannot send this */
};

/* As the functions of mail/codec.h. A reader starts from a zeroed one, and frees policy.patterns. */
void link_code_download(struct codec *c, struct download_result *result);

#endif
