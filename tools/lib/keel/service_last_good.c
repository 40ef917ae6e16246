// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/service_last_good.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

static bool last_good_equals(const struct keel_service_face *face, const struct keel_buffer *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer copy = { 0 };

	if (keel_disk_read(AT_FDCWD, face->last_good_config, &copy))
		return false;
	return copy.len && copy.len == text->len && !memcmp(copy.data, text->data, text->len);
}

static int last_good_write(const struct keel_service_face *face, const void *settings)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int ret = keel_settings_dump(&face->settings, settings, &text);

	if (ret)
		return ret;
	/* A sync is slow on the busy disk of a boot. */
	if (last_good_equals(face, &text))
		return 0;
	return keel_disk_replace(face->last_good_config, text.data, text.len, true);
}

void keel_service_last_good_keep(const struct keel_service_face *face, const void *settings)
{
	int ret = 0;

	if (face->wants_last_good(settings))
		ret = last_good_write(face, settings);
	else if (unlink(face->last_good_config) && errno != ENOENT)
		ret = -errno;
	if (ret)
		keel_log(KEEL_LOG_WARNING, "cannot update the last good settings", "file", face->last_good_config,
			 "why", strerror(-ret), NULL);
}

bool keel_service_last_good_differs(const struct keel_service_face *face, const void *settings)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (access(face->last_good_config, F_OK) || keel_settings_dump(&face->settings, settings, &text))
		return false;
	return !last_good_equals(face, &text);
}
