// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/envelope/forward_notice.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <time.h>

#include "porcupined/mail/script/script.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define NOTICE_SECONDS 86400

/* A notice quotes nothing from the message, or the next server could take the site for a source of spam. */
static const struct {
	const char *name, *subject, *text;
} causes[] = {
	[FORWARD_CAUSE_JUNK] = { .name = "junk",
				 .subject = "New mail in your Junk mailbox",
				 .text = "Mail that looks like spam or like a forgery was not forwarded to you.\r\n"
					 "To read it, log in to this account and open its Junk mailbox:" },
	[FORWARD_CAUSE_FAILURE] = { .name = "kept",
				    .subject = "Mail could not be forwarded to you",
				    .text = "Your mail server has refused a forwarded message, or could not be reached.\r\n"
					    "The message was kept. To read it, log in to this account:" },
	[FORWARD_CAUSE_LIMIT] = { .name = "limit",
				  .subject = "Mail was not forwarded to you",
				  .text = "More mail has arrived than this site's sending limits let it forward.\r\n"
					  "The mail was kept. To read it, log in to this account:" },
};

static int key_compute(struct forward_notice *notice)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer input = { 0 };
	/* That notice bypasses the limits, and a script can compute any number of recipients. */
	const char *recipient = notice->cause == FORWARD_CAUSE_LIMIT ? "" : notice->recipient;
	uint8_t digest[SHA256_DIGEST_LENGTH] = { 0 };

	if (keel_buffer_printf(&input, "%s\n%s\n%s", causes[notice->cause].name, notice->account, recipient))
		return -ENOMEM;
	SHA256(input.data, input.len, digest);
	memcpy(notice->key, digest, sizeof(notice->key));
	return 0;
}

static int text_write(struct forward_notice *notice, const char *domain, uint64_t now)
{
	struct keel_buffer *out = &notice->text;

	keel_buffer_printf(out, "From: Mail system <postmaster@%s>\r\nTo: <%s>\r\nDate: ", domain, notice->account);
	message_date_append(out, now);
	return keel_buffer_printf(out,
				  "\r\nMessage-ID: <%s.%s@%s>\r\n"
				  "Subject: %s\r\n"
				  "Auto-Submitted: auto-generated\r\n"
				  "MIME-Version: 1.0\r\n"
				  "Content-Type: text/plain; charset=utf-8\r\n"
				  "Content-Transfer-Encoding: 8bit\r\n\r\n"
				  "%s\r\n\r\n"
				  "    %s\r\n\r\n"
				  "Further messages of this kind get no notice within a day.\r\n",
				  causes[notice->cause].name, notice->id, notice->hostname,
				  causes[notice->cause].subject, causes[notice->cause].text, notice->account);
}

int forward_notice_build(struct forward_notice *notice)
{
	const uint64_t now = (uint64_t)time(NULL);
	char key[2 * FORWARD_NOTICE_KEY_SIZE + 1] = "";
	const char *owner, *at, *domain;

	if (key_compute(notice) || envelope_address_unquote(&notice->owner, notice->account))
		return -ENOMEM;
	owner = (const char *)notice->owner.data;
	at = strrchr(owner, '@');
	domain = at ? at + 1 : notice->hostname;
	keel_hex_encode(notice->key, sizeof(notice->key), key);
	snprintf(notice->id, sizeof(notice->id), "%" PRIx64 ".%.16s", now, key);
	keel_buffer_printf(&notice->argument, "%d " SCRIPT_KEY_TESTED "%s %s", NOTICE_SECONDS, key, owner);
	if (keel_buffer_putc(&notice->argument, '\0') || text_write(notice, domain, now))
		return -ENOMEM;
	notice->queued = (struct envelope_queued){ .sender = "",
						   .recipient = notice->recipient,
						   .flags = QUEUE_JOB_ONCE << QUEUE_JOB_SHIFT,
						   .entry = { .id = notice->id,
							      .message_id = notice->message_id,
							      .signer = domain,
							      .argument = (const char *)notice->argument.data },
						   .text = &notice->text };
	if (message_has_eight_bit(notice->text.data, notice->text.len))
		notice->queued.flags |= QUEUE_EIGHT_BIT | QUEUE_UTF8;
	return 0;
}

void forward_notice_exit(struct forward_notice *notice)
{
	keel_buffer_free(&notice->owner);
	keel_buffer_free(&notice->argument);
	keel_buffer_free(&notice->text);
}
