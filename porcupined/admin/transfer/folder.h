/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names of mailboxes as Maildir++ writes them: levels divided by '.', the rest in modified UTF-7 (RFC 3501 5.1.3). A '.' inside a level is
 * written as U+2024, which looks like it, and is read back as '.'. The RFC forbids Courier's &AC4-, which is only read.
 */
#ifndef PORCUPINED_ADMIN_TRANSFER_FOLDER_H
#define PORCUPINED_ADMIN_TRANSFER_FOLDER_H

#include "porcupined/store/store.h"

/* Appends the name without the '.' in front. 0 or -errno. */
int folder_name_append(struct keel_buffer *out, const char *mailbox);
/*
 * The mailbox that a folder's name stands for. What is no modified UTF-7 is taken as UTF-8, and an octet that is none of that as Latin-1. What
 * no client could ask for by IMAP is replaced: '/' inside a level by U+2215, which looks like it; controls by '_'; an empty level goes.
 * -EINVAL: nothing is left; -ENAMETOOLONG.
 */
int folder_name_read(const char *name, char out[STORE_NAME_MAX]);
/* The same with separator between the levels. *renamed: something was replaced or removed. */
int folder_path_read(const char *name, char separator, char out[STORE_NAME_MAX], bool *renamed);

#endif
