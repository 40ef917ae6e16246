// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/link/link.h"

void link_code_piece(struct codec *c, struct link_piece *piece)
{
	codec_u32(c, &piece->body);
	codec_bool(c, &piece->is_accepted);
	codec_slice(c, &piece->data, &piece->len);
	codec_require(c, piece->len <= LINK_PIECE_MAX);
}

void link_code_mail(struct codec *c, struct link_mail *mail)
{
	codec_bool(c, &mail->is_visible);
	codec_bool(c, &mail->has_author);
	if (mail->has_author) {
		codec_text(c, &mail->author.sender);
		codec_optional_text(c, &mail->author.account);
		codec_bool(c, &mail->author.is_trusted);
	}
	codec_slice(c, &mail->queued, &mail->queued_count);
	link_code_piece(c, &mail->piece);
}
