/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The address statements of a configuration file. Functions return 0, or -errno with error. */
#ifndef NAT64CTL_DEVICE_ADDRESS_H
#define NAT64CTL_DEVICE_ADDRESS_H

#include "tools/nat64ctl/device_file.h"
#include "tools/nat64ctl/prefix.h"

/* Parses "address DEVICE ADDRESS[/LENGTH]" into file. */
int device_address_read(struct device_file *file, char **words, int count, struct keel_buffer *error);
/* Adds the file's addresses to its devices, which must exist, and removes those that only an earlier file had. */
int device_address_apply(struct device_file *file, struct keel_buffer *error);
/* Prints a statement for each address of the devices that a file has added. */
int device_address_print(const struct devices *devices, FILE *out, struct keel_buffer *error);
const char *device_address_show(const struct link_address *address, char text[PREFIX_TEXT]);

#endif
