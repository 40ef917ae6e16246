// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/note.h"

#include <linux/slab.h>

int spine_note_init(struct spine_extension *extension, const struct nlattr *attribute)
{
	if (!attribute)
		return 0;
	extension->note = kmemdup(attribute, attribute->nla_len, GFP_KERNEL | __GFP_NOWARN);
	return extension->note ? 0 : -ENOMEM;
}

int spine_note_reply(const struct spine_extension *extension, const struct genl_family *family, struct genl_info *info)
{
	const struct nlattr *note = extension->note;
	struct sk_buff *message = genlmsg_new(note ? nla_total_size(nla_len(note)) : 0, GFP_KERNEL);
	void *header;

	if (!message)
		return -ENOMEM;
	header = genlmsg_put_reply(message, info, family, 0, OSNC_SPINE_CMD_NOTE);
	if (!header || (note && nla_put(message, OSNC_SPINE_ATTR_NOTE, nla_len(note), nla_data(note)))) {
		nlmsg_free(message);
		return -EMSGSIZE;
	}
	genlmsg_end(message, header);
	return genlmsg_reply(message, info);
}
