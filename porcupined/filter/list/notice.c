// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that a list writes itself. Those that may reach a stranger contain no text of the request. */
#include "porcupined/filter/list/message.h"
#include "porcupined/message/message.h"

#define ENCLOSED_MAX (256u << 10) /* bytes of a held message that moderators get whole */
#define LINE_MAX_BYTES 200

#define TEXT(number) #number
#define DAYS(number) TEXT(number) " days"

#define HOW_TO_CONFIRM                                                                                                 \
	"To confirm, reply within " DAYS(LIST_CONFIRM_DAYS) " with only the word\n\n    confirm\n\n"                   \
	"in the first line, or open this link and send the message:\n\n    mailto:%t?subject=confirm\n\n"              \
	"If you did not ask for this, ignore this message. Nothing will change.\n"
#define HOW_TO_DECIDE                                                                                                  \
	"Reply within " DAYS(LIST_HELD_DAYS) " with only the word \"approve\" or \"reject\" in the first\n"            \
	"line, or open one of these links and send the message:\n\n"                                                   \
	"    mailto:%t?subject=approve\n    mailto:%t?subject=reject\n"
#define UNCLEAR "Your reply to the mailing list %l has changed nothing,\nbecause its first line was not understood.\n\n"
#define ADDRESSES                                                                                                      \
	"Post:             %l\nUnsubscribe:      %u\nHelp:             %h\nReach the owners: %o\n"

/*
 * In the texts: %l the list; %h, %j, %u and %o its command addresses; %t the address with the token; %p the person;
 * %f, %s, %r and %i the author, subject, reason and id of a held message.
 */
static const struct {
	const char *subject, *text;
	enum list_command token;
	bool for_staff;
} notices[] = {
	/* clang-format off */
	[LIST_NOTICE_HELP] = { "Help for %l",
		"%l is a mailing list. Send any message to one of these addresses:\n\n"
		"Subscribe:        %j\n" ADDRESSES },
	[LIST_NOTICE_CLOSED] = { "No subscription to %l",
		"The mailing list %l does not accept subscriptions by mail.\nIts owners are at %o.\n" },
	[LIST_NOTICE_CONFIRM_JOIN] = { "Your subscription to %l needs confirmation",
		"We have received a request to subscribe %p\nto the mailing list %l.\n\n" HOW_TO_CONFIRM,
		LIST_COMMAND_CONFIRM_JOIN },
	[LIST_NOTICE_CONFIRM_LEAVE] = { "Your removal from %l needs confirmation",
		"We have received a request to remove %p\nfrom the mailing list %l.\n\n" HOW_TO_CONFIRM,
		LIST_COMMAND_CONFIRM_LEAVE },
	[LIST_NOTICE_WELCOME] = { "Welcome to %l",
		"%p is a member of the mailing list %l.\n\n" ADDRESSES },
	[LIST_NOTICE_GOODBYE] = { "You have left %l",
		"%p is no longer a member of the mailing list %l.\n" },
	[LIST_NOTICE_HELD] = { "Your message to %l awaits approval",
		"Your message waits for a moderator of %l,\nbecause %r.\n\nSubject: %s\n" },
	[LIST_NOTICE_REJECTED] = { "Your message to %l was rejected",
		"A moderator of %l has rejected your message.\nThe list's owners are at %o.\n\nSubject: %s\n" },
	[LIST_NOTICE_FULL] = { "Your message to %l was not posted",
		"Too many messages wait for a moderator of %l.\nPlease send yours again later.\n\nSubject: %s\n" },
	[LIST_NOTICE_MODERATE] = { "A message to %l needs your decision",
		"The mailing list %l holds a message,\nbecause %r.\n\nFrom:    %f\nSubject: %s\nId:      %i\n\n"
		HOW_TO_DECIDE,
		LIST_COMMAND_MODERATE, true },
	[LIST_NOTICE_MISSED] = { "A post to %l has missed members",
		"These members of %l did not get a post:\n\n%p\nFrom:    %f\nSubject: %s\n\n"
		"Further posts may miss them without a notice; \"porcupinectl trace\" lists all.\n",
		LIST_COMMAND_POST, true },
	[LIST_NOTICE_SUSPENDED] = { "A member of %l is suspended",
		"Posts to %p have bounced on " DAYS(LIST_BOUNCE_DAYS) ".\nThe address gets no more mail from %l\n"
		"until it subscribes or is added again.\n",
		LIST_COMMAND_POST, true },
	[LIST_NOTICE_UNCLEAR_JOIN] = { "Your reply to %l was not understood",
		UNCLEAR "Your subscription still needs confirmation.\n" HOW_TO_CONFIRM, LIST_COMMAND_CONFIRM_JOIN },
	[LIST_NOTICE_UNCLEAR_LEAVE] = { "Your reply to %l was not understood",
		UNCLEAR "Your removal still needs confirmation.\n" HOW_TO_CONFIRM, LIST_COMMAND_CONFIRM_LEAVE },
	[LIST_NOTICE_UNCLEAR_VERDICT] = { "Your reply to %l was not understood",
		UNCLEAR "The message %i is still held.\n" HOW_TO_DECIDE, LIST_COMMAND_MODERATE },
	/* clang-format on */
};

static void placeholder_write(struct keel_buffer *out, const struct list *list, const struct list_notice *notice,
			      char letter)
{
	const enum list_command command = letter == 'h'   ? LIST_COMMAND_HELP
					  : letter == 'j' ? LIST_COMMAND_SUBSCRIBE
					  : letter == 'u' ? LIST_COMMAND_UNSUBSCRIBE
					  : letter == 'o' ? LIST_COMMAND_OWNER
							  : notices[notice->kind].token;
	char address[LIST_ADDRESS_SIZE];

	switch (letter) {
	case 'l':
		keel_buffer_puts(out, list->address);
		break;
	case 'p':
		keel_buffer_puts(out, notice->person);
		break;
	case 'i':
		keel_buffer_puts(out, notice->id);
		break;
	case 'r':
		keel_buffer_puts(out, list_reasons[notice->reason].text);
		break;
	case 'f':
	case 's':
		list_line_append(out, letter == 'f' ? notice->message->from : notice->message->subject, LINE_MAX_BYTES);
		break;
	default:
		list_address_format(list, command, notice->id, notice->stamp.now, address);
		keel_buffer_puts(out, address);
	}
}

static void text_write(struct keel_buffer *out, const struct list *list, const struct list_notice *notice,
		       const char *text)
{
	for (; *text; text++)
		if (*text == '%')
			placeholder_write(out, list, notice, *++text);
		else if (*text == '\n')
			keel_buffer_puts(out, "\r\n");
		else
			keel_buffer_putc(out, (uint8_t)*text);
}

static void header_write(struct keel_buffer *out, const struct list *list, const struct list_notice *notice)
{
	const bool for_staff = notices[notice->kind].for_staff;

	keel_buffer_puts(out, "Date: ");
	message_date_append(out, notice->stamp.now);
	keel_buffer_printf(out, "\r\nMessage-ID: <%s.%u@%s>\r\nFrom: \"%s\"", notice->stamp.id, (unsigned)notice->kind,
			   list->domain, list->name);
	text_write(out, list, notice, for_staff ? " <%o>\nTo: %o\n" : " <%o>\nTo: %p\n");
	if (notices[notice->kind].token)
		text_write(out, list, notice, "Reply-To: %t\n");
	keel_buffer_puts(out, "Subject: ");
	text_write(out, list, notice, notices[notice->kind].subject);
	keel_buffer_printf(out, "\r\nAuto-Submitted: %s\r\n", for_staff ? "auto-generated" : "auto-replied");
	text_write(out, list, notice, "X-Auto-Response-Suppress: All\nX-Loop: <%l>\nMIME-Version: 1.0\n");
}

/* The boundary is a keyed hash, which the author of the enclosed message cannot know. */
int list_notice_write(struct keel_buffer *out, const struct list *list, const struct list_notice *notice)
{
	const bool encloses = notice->kind == LIST_NOTICE_MODERATE && notice->reason != LIST_REASON_SUBSCRIPTION &&
			      notice->reason != LIST_REASON_SPAM && notice->message->text.len <= ENCLOSED_MAX;
	const char *const boundary = notice->stamp.id;

	header_write(out, list, notice);
	if (encloses)
		keel_buffer_printf(out,
				   "Content-Type: multipart/mixed; boundary=\"=_%s\"\r\n"
				   "Content-Transfer-Encoding: 8bit\r\n\r\n--=_%s\r\n",
				   boundary, boundary);
	keel_buffer_puts(out, "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\n");
	text_write(out, list, notice, notices[notice->kind].text);
	if (!encloses)
		return out->failed;
	keel_buffer_printf(out, "\r\n--=_%s\r\nContent-Type: message/rfc822\r\nContent-Transfer-Encoding: 8bit\r\n\r\n",
			   boundary);
	keel_buffer_append(out, notice->message->text.at, notice->message->text.len);
	return keel_buffer_printf(out, "\r\n--=_%s--\r\n", boundary);
}
