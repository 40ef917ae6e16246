// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/fetch/download.h"

#include "porcupined/protocol/imap/fetch/value.h"

struct download {
	struct imap_content content;
	struct imap_part_reader part;
};

static struct download *download_find(const struct imap_session *s)
{
	return s->download.len ? (struct download *)(void *)s->download.data : NULL;
}

void imap_download_pause(struct imap_session *s, struct imap_fetching *f)
{
	struct download download;

	if (!f->expects_piece || f->content.only_headers || f->content.only_structure)
		return;
	download = (struct download){ .content = f->content, .part = f->part };
	/* Without memory, the next piece starts from the beginning. */
	if (keel_buffer_append(&s->download, &download, sizeof(download))) {
		keel_buffer_free(&s->download);
		return;
	}
	imap_content_init(&f->content, s->backend, s->arg);
	f->part = (struct imap_part_reader){ 0 };
}

bool imap_download_resume(struct imap_session *s, struct imap_fetching *f, const struct imap_message *message)
{
	struct download *download = download_find(s);

	if (!download || download->content.message.key != message->key) {
		imap_download_end(s);
		return false;
	}
	download->content.only_copies = f->content.only_copies;
	f->content = download->content;
	f->content.read = 0;
	f->content.attempting = s->attempting;
	f->content.was_paused = true;
	f->part = download->part;
	f->part.content = &f->content;
	keel_buffer_free(&s->download);
	return true;
}

void imap_download_end(struct imap_session *s)
{
	struct download *download = download_find(s);

	if (!download)
		return;
	imap_content_free(&download->content);
	imap_part_close(&download->part);
	keel_buffer_free(&s->download);
}

size_t imap_download_memory(const struct imap_session *s)
{
	const struct download *download = download_find(s);

	if (!download)
		return 0;
	return s->download.cap + imap_content_memory(&download->content) + download->part.decoded.cap;
}
