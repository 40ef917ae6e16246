// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/door.h"

#include <linux/fs.h>
#include <linux/miscdevice.h>
#include <linux/module.h>
#include <linux/nsproxy.h>
#include <linux/uaccess.h>

#include "kmod/spine/endpoint.h"
#include "kmod/spine/outbox.h"
#include "kmod/spine/region.h"

static int make_endpoint(struct file *file, void __user *argument)
{
	struct osnc_spine_new_endpoint wish;
	struct spine_endpoint *endpoint;

	if (copy_from_user(&wish, argument, sizeof(wish)))
		return -EFAULT;
	endpoint = spine_endpoint_make(current->nsproxy->net_ns, &wish);
	if (IS_ERR(endpoint))
		return PTR_ERR(endpoint);
	if (copy_to_user(argument, &wish, sizeof(wish))) {
		spine_endpoint_end(endpoint);
		return -EFAULT;
	}
	/* from here on other threads use it */
	if (cmpxchg_release(&file->private_data, NULL, endpoint)) {
		spine_endpoint_end(endpoint);
		return -EBUSY;
	}
	return 0;
}

static int meet_remote(struct spine_endpoint *endpoint, void __user *argument)
{
	struct osnc_spine_new_remote wish;
	int ret;

	if (copy_from_user(&wish, argument, sizeof(wish)))
		return -EFAULT;
	ret = spine_endpoint_meet(endpoint, &wish);
	if (!ret && copy_to_user(argument, &wish, sizeof(wish)))
		ret = -EFAULT;
	return ret;
}

static long control(struct file *file, unsigned int command, unsigned long argument)
{
	struct spine_endpoint *endpoint = smp_load_acquire(&file->private_data);

	if (command == OSNC_SPINE_IOC_ENDPOINT)
		return endpoint ? -EBUSY : make_endpoint(file, (void __user *)argument);
	if (command == OSNC_SPINE_IOC_REGION)
		return spine_region_create((void __user *)argument);
	if (!endpoint)
		return -ENOTCONN;
	switch (command) {
	case OSNC_SPINE_IOC_SEND:
		return spine_outbox_flush(endpoint);
	case OSNC_SPINE_IOC_REMOTE:
		return meet_remote(endpoint, (void __user *)argument);
	default:
		return -ENOTTY;
	}
}

static int map(struct file *file, struct vm_area_struct *mapping)
{
	struct spine_endpoint *endpoint = smp_load_acquire(&file->private_data);

	return endpoint ? spine_ring_map(&endpoint->ring, mapping) : -ENOTCONN;
}

/* With the last mapping, too: that has a reference to the file. */
static int release(struct inode *inode, struct file *file)
{
	if (file->private_data)
		spine_endpoint_end(file->private_data);
	return 0;
}

/* A misc device's own pointer would stand where the endpoint shall. */
static int open(struct inode *inode, struct file *file)
{
	file->private_data = NULL;
	return 0;
}

static const struct file_operations operations = {
	.owner = THIS_MODULE,
	.open = open,
	.release = release,
	.unlocked_ioctl = control,
	.compat_ioctl = compat_ptr_ioctl,
	.mmap = map,
};

static struct miscdevice door = {
	.minor = MISC_DYNAMIC_MINOR,
	.name = OSNC_SPINE_DOOR,
	.fops = &operations,
};

int spine_door_register(void)
{
	return misc_register(&door);
}

void spine_door_unregister(void)
{
	misc_deregister(&door);
}
