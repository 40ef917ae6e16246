// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/backing.h"

#include <linux/mm.h>
#include <linux/pci.h>
#include <linux/slab.h>
#include <linux/vmalloc.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "kmod/spine/memlock.h"

int spine_backing_pin(struct spine_backing *backing, u64 address, u64 size)
{
	const long count = size >> PAGE_SHIFT;
	const struct cred *cred;
	struct page **pages;
	long pinned = 0;
	void *memory;
	int ret;

	if (!size || !PAGE_ALIGNED(address) || !PAGE_ALIGNED(size))
		return -EINVAL;
	if (size > OSNC_SPINE_REGION_MAX)
		return -E2BIG;
	cred = spine_memlock_charge(count);
	if (!cred)
		return -ENOBUFS;
	ret = -ENOMEM;
	pages = kvmalloc_array(count, sizeof(struct page *), GFP_KERNEL_ACCOUNT);
	if (!pages)
		goto uncharge;
	pinned = pin_user_pages_fast(address, count, FOLL_WRITE | FOLL_LONGTERM, pages);
	if (pinned != count) {
		ret = pinned < 0 ? pinned : -EFAULT;
		goto unpin;
	}
	memory = vmap(pages, count, VM_MAP, PAGE_KERNEL);
	if (!memory)
		goto unpin;
	*backing = (struct spine_backing){ .size = size, .memory = memory, .pages = pages, .cred = cred };
	return 0;
unpin:
	if (pinned > 0)
		unpin_user_pages(pages, pinned);
	kvfree(pages);
uncharge:
	spine_memlock_uncharge(cred, count);
	return ret;
}

int spine_backing_claim(struct spine_backing *backing, struct pci_dev *pci, u32 bar)
{
	const unsigned long wanted = IORESOURCE_MEM | IORESOURCE_PREFETCH;
	void __iomem *io;
	int ret;

	/* Registers are never prefetchable, so an extension cannot reach those that start DMA. */
	if (pci->class >> 16 != PCI_BASE_CLASS_DISPLAY || bar >= PCI_STD_NUM_BARS ||
	    (pci_resource_flags(pci, bar) & wanted) != wanted)
		return -EINVAL;
	if (pci->dev.driver || pci->resource[bar].child)
		return -EBUSY;
	ret = pci_request_region(pci, bar, KBUILD_MODNAME);
	if (ret)
		return ret;
	ret = pci_enable_device_mem(pci);
	if (ret)
		goto release;
	io = pci_iomap_wc(pci, bar, 0);
	if (!io) {
		ret = -EIO;
		goto disable;
	}
	*backing = (struct spine_backing){
		.size = pci_resource_len(pci, bar),
		.io = io,
		.pci = pci_dev_get(pci),
		.bar = bar,
	};
	return 0;
disable:
	pci_disable_device(pci);
release:
	pci_release_region(pci, bar);
	return ret;
}

void spine_backing_release(struct spine_backing *backing)
{
	if (backing->memory) {
		vunmap(backing->memory);
		unpin_user_pages_dirty_lock(backing->pages, backing->size >> PAGE_SHIFT, true);
		kvfree(backing->pages);
		spine_memlock_uncharge(backing->cred, backing->size >> PAGE_SHIFT);
	}
	if (backing->io) {
		pci_iounmap(backing->pci, backing->io);
		pci_disable_device(backing->pci);
		pci_release_region(backing->pci, backing->bar);
		pci_dev_put(backing->pci);
	}
	memset(backing, 0, sizeof(*backing));
}
