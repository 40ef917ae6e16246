// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/unbounded.h"

#include "kmod/compat/program.h"

int spine_unbounded_check(const struct bpf_prog *prog, struct netlink_ext_ack *extack)
{
	/* Their context has fields that a received packet lacks. */
	if (prog->expected_attach_type == BPF_XDP_DEVMAP || prog->expected_attach_type == BPF_XDP_CPUMAP) {
		NL_SET_ERR_MSG(extack, "the kernel does not attach devmap and cpumap programs to a device");
		return -EINVAL;
	}
	/* Its kfuncs take the context for that of one driver. */
	if (compat_prog_is_dev_bound(prog)) {
		NL_SET_ERR_MSG(extack, "the kernel runs a device-bound program only on its own device");
		return -EINVAL;
	}
	return 0;
}

void spine_metadata_hide(struct xdp_buff *packet, struct spine_metadata *metadata)
{
	const u32 length = packet->data - packet->data_meta;

	metadata->length = min_t(u32, length, sizeof(metadata->bytes));
	memcpy(metadata->bytes, packet->data - metadata->length, metadata->length);
	memset(packet->data_meta, 0, length);
	packet->data_meta = packet->data;
}

bool spine_metadata_restore(struct xdp_buff *packet, const struct spine_metadata *metadata)
{
	void *start = packet->data - metadata->length;

	if (start < packet->data_hard_start + sizeof(struct xdp_frame))
		return false;
	packet->data_meta = memcpy(start, metadata->bytes, metadata->length);
	return true;
}
