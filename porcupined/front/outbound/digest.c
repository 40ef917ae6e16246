// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/digest.h"

#include "porcupined/front/outbound/wire.h"
#include "tools/lib/keel/cleanup.h"

int digest_compute(struct mail *mail, const struct link_digest_request *request, struct link_digest *result)
{
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = &request->queue,
				  .mailbox = request->message.mailbox,
				  .lsn = request->message.lsn };
	KEEL_CLEANUP(dkim_reader_exit) struct dkim_reader reader;
	KEEL_CLEANUP(wire_exit) struct wire wire = { 0 };
	int ret = dkim_reader_init(&reader);

	if (!ret)
		ret = wire_init(&wire, request->seven_bit);
	if (ret)
		return ret;
	if (mail_read_open(mail, &read) != MAIL_DONE)
		return read.call.error;
	do {
		if (mail_read_next(&read) != MAIL_DONE)
			return read.call.error;
		ret = wire_feed(&wire, read.data, read.len);
		if (!ret && wire.out.len)
			dkim_reader_feed(&reader, wire.out.data, wire.out.len);
		result->growth += (int64_t)wire.out.len - (int64_t)read.len;
	} while (!ret && read.len);
	return ret ? ret : dkim_reader_finish(&reader, &result->value);
}
