/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The numbers of Sendmail's milter protocol, version 6; libmilter's prefix stands beside each group. A packet is a 32-bit
 * big-endian length, then that many octets: a code and its data. Strings end with a NUL.
 */
#ifndef PORCUPINED_PROTOCOL_MILTER_PROTOCOL_H
#define PORCUPINED_PROTOCOL_MILTER_PROTOCOL_H

#define MILTER_VERSION 6u
#define MILTER_VERSION_OLDEST 2u
#define MILTER_VERSION_DATA 4u   /* the first with that command */
#define MILTER_ACTIONS 0x1ffu    /* SMFIF_: all */
#define MILTER_OPTIONS 0x1ff7ffu /* SMFIP_: all but RCPT_REJ */

enum milter_command { /* SMFIC_ */
		      MILTER_COMMAND_BODY = 'B',
		      MILTER_COMMAND_CONNECT = 'C',
		      MILTER_COMMAND_MACROS = 'D',
		      MILTER_COMMAND_END = 'E',
		      MILTER_COMMAND_HELO = 'H',
		      MILTER_COMMAND_FIELD = 'L',
		      MILTER_COMMAND_MAIL = 'M',
		      MILTER_COMMAND_HEADER_END = 'N',
		      MILTER_COMMAND_NEGOTIATE = 'O',
		      MILTER_COMMAND_QUIT = 'Q',
		      MILTER_COMMAND_RCPT = 'R',
		      MILTER_COMMAND_DATA = 'T',
};

enum milter_reply { /* SMFIR_ */
		    MILTER_REPLY_ADD_RECIPIENT = '+',
		    MILTER_REPLY_REMOVE_RECIPIENT = '-',
		    MILTER_REPLY_ADD_RECIPIENT_ESMTP = '2',
		    MILTER_REPLY_SHUTDOWN = '4',
		    MILTER_REPLY_NEGOTIATE = 'O',
		    MILTER_REPLY_ACCEPT = 'a',
		    MILTER_REPLY_REPLACE_BODY = 'b',
		    MILTER_REPLY_CONTINUE = 'c',
		    MILTER_REPLY_DISCARD = 'd',
		    MILTER_REPLY_CHANGE_SENDER = 'e',
		    MILTER_REPLY_CONNECTION_FAILURE = 'f',
		    MILTER_REPLY_ADD_FIELD = 'h',
		    MILTER_REPLY_INSERT_FIELD = 'i',
		    MILTER_REPLY_CHANGE_FIELD = 'm',
		    MILTER_REPLY_PROGRESS = 'p',
		    MILTER_REPLY_QUARANTINE = 'q',
		    MILTER_REPLY_REJECT = 'r',
		    MILTER_REPLY_SKIP = 's',
		    MILTER_REPLY_TEMPFAIL = 't',
		    MILTER_REPLY_CODE = 'y',
};

/* SMFIP_: NO_ omits a command, and QUIET_ its reply. */
enum milter_option {
	MILTER_OPTION_NO_CONNECT = 1 << 0,
	MILTER_OPTION_NO_HELO = 1 << 1,
	MILTER_OPTION_NO_MAIL = 1 << 2,
	MILTER_OPTION_NO_RCPT = 1 << 3,
	MILTER_OPTION_NO_BODY = 1 << 4,
	MILTER_OPTION_NO_FIELD = 1 << 5,
	MILTER_OPTION_NO_HEADER_END = 1 << 6,
	MILTER_OPTION_QUIET_FIELD = 1 << 7,
	MILTER_OPTION_NO_DATA = 1 << 9,
	MILTER_OPTION_QUIET_CONNECT = 1 << 12,
	MILTER_OPTION_QUIET_HELO = 1 << 13,
	MILTER_OPTION_QUIET_MAIL = 1 << 14,
	MILTER_OPTION_QUIET_RCPT = 1 << 15,
	MILTER_OPTION_QUIET_DATA = 1 << 16,
	MILTER_OPTION_QUIET_HEADER_END = 1 << 18,
	MILTER_OPTION_QUIET_BODY = 1 << 19,
	MILTER_OPTION_LEADING_SPACE = 1 << 20, /* values keep the space behind the colon, in both directions */
};

#endif
