/* SPDX-License-Identifier: GPL-2.0-only */
/* The memory behind a region: pinned pages of an application, or a BAR of a PCI display device. All may sleep. */
#ifndef OSNC_SPINE_BACKING_H
#define OSNC_SPINE_BACKING_H

#include <linux/types.h>

struct cred;
struct page;
struct pci_dev;

struct spine_backing {
	u64 size; /* bytes */

	void *memory; /* NULL for a BAR */
	struct page **pages;
	const struct cred *cred; /* of the user whose locked memory the pages are */

	void __iomem *io; /* NULL for pages */
	struct pci_dev *pci;
	int bar;
};

/* Pins and maps the caller's pages. -EINVAL, -E2BIG, -EFAULT, -ENOMEM; -ENOBUFS: RLIMIT_MEMLOCK would be exceeded. */
int spine_backing_pin(struct spine_backing *backing, u64 address, u64 size);

/* Claims and maps a BAR. The caller holds the device's lock. -EINVAL, -EIO; -EBUSY: a driver or a region has it. */
int spine_backing_claim(struct spine_backing *backing, struct pci_dev *pci, u32 bar);

/* Undoes either; does nothing to a zeroed or released backing. */
void spine_backing_release(struct spine_backing *backing);

#endif
