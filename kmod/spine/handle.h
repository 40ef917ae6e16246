/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What an extension reaches outside of itself: by numbers that mean something in this extension only, like a process's descriptors. They are bound
 * when it is installed; what they lead to may go later, then they lead nowhere.
 */
#ifndef OSNC_SPINE_HANDLE_H
#define OSNC_SPINE_HANDLE_H

#include <linux/nospec.h>
#include <net/netlink.h>

#include "kmod/spine/extension.h"
#include "kmod/spine/letter.h"

struct spine_region;

struct spine_handle {
	u32 object; /* enum osnc_spine_object; 0: this number is not bound */
	/* enum osnc_spine_right: those that need no question, as the access policy simply allows them to the extension. So its use costs what it would without a policy. */
	u32 granted;
	u32 rights; /* all; of the others the policy is asked at each use */
	u32 sid;    /* of the object */
	u32 acts;   /* of a callee: the SID that it has while it runs for the extension */
	u32 told;   /* 1: there is nothing to record about that any more */
	u32 other;  /* the last domain for whose sake that was recorded, as the extension acted as it */
	union {
		struct spine_device *peer;          /* read by packets; NULL: gone */
		const struct spine_handler *callee; /* the same */
		struct spine_endpoint *own;         /* the same: an endpoint of the extension */
		struct spine_target target;         /* another one's, or on another machine */
		struct {
			struct spine_region *region; /* read by packets; NULL: none has that name now */
			char region_name[OSNC_SPINE_NAME_MAX];
		};
	};
};

extern const struct nla_policy spine_binding_policy[OSNC_SPINE_BINDING_MAX + 1];

/*
 * Binds the handles of @extension, which is to be installed on @device, as OSNC_SPINE_ATTR_BINDINGS says (NULL: none), all or none usable afterwards.
 * Its own endpoints may be those of @old, which it shall replace (NULL: none). With spine_lock held. An error with its words, after which
 * spine_handle_release() is due.
 */
int spine_handle_bind(struct spine_extension *extension, const struct spine_extension *old, struct net *net,
		      const struct nlattr *bindings, struct netlink_ext_ack *extack);

/* The extension is in its set: its endpoints take messages. With spine_lock held. */
void spine_handle_start(struct spine_extension *extension);

/* The extension is in no set: its endpoints go, but for those that another one has taken over. With spine_lock held. */
void spine_handle_release(struct spine_extension *extension);

/* The access policy has changed, or the label of @extension. With spine_lock held. */
void spine_handle_renew(struct spine_extension *extension);

/* Writes OSNC_SPINE_ATTR_BINDINGS. With spine_lock held. */
int spine_handle_put(struct sk_buff *message, const struct spine_extension *extension);

/* @device goes: handles of extensions lead to it no more. With spine_lock held. */
void spine_handle_forget(const struct spine_device *device);

/*
 * @gone is in no set any more, and its endpoints go: handles to its handlers lead to those of @come (NULL: none), which has taken its place, where it has them. With spine_lock
 * held.
 */
void spine_handle_follow(struct spine_extension *gone, const struct spine_extension *come);

/* Points the handles that name @region at @target: the region itself, or NULL. With spine_lock held. */
void spine_handle_set_region(const struct spine_region *region, struct spine_region *target);

/* The handle @number, if it is one of @object that gives @right; else NULL. */
static inline struct spine_handle *spine_handle_find(const struct spine_extension *extension, u32 number,
						     enum osnc_spine_object object, enum osnc_spine_right right)
{
	struct spine_handle *handle;

	if (number >= extension->handles)
		return NULL;
	handle = &extension->handle[array_index_nospec(number, extension->handles)];
	return handle->object == object && (handle->rights & right) ? handle : NULL;
}

/* The same, if the access policy simply grants the right. handles: as many as that holds for (struct spine_frame). */
static __always_inline struct spine_handle *spine_handle_granted(const struct spine_extension *extension, u32 handles,
								 u32 number, enum osnc_spine_object object,
								 enum osnc_spine_right right)
{
	struct spine_handle *handle;

	if (unlikely(number >= handles))
		return NULL;
	handle = &extension->handle[array_index_nospec(number, handles)];
	/* one bit that may change at any time: however it is read, it is the old or the new one */
	return likely(handle->object == object && handle->granted & right) ? handle : NULL;
}

#endif
