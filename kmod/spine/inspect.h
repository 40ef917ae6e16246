/* SPDX-License-Identifier: GPL-2.0-only */
/* Holds a loaded program against the contract: spine/core/contract.h on what the kernel has made of it. */
#ifndef OSNC_SPINE_INSPECT_H
#define OSNC_SPINE_INSPECT_H

#include "kmod/spine/core/finding.h"

struct bpf_prog;
struct netlink_ext_ack;

/*
 * May sleep. 0 with @finding, which may be a refusal; or -ENOMEM. @prog stays the caller's; he must have a reference.
 */
int spine_inspect_program(struct bpf_prog *prog, u32 most, struct spine_finding *finding);

/* Whether a program that has kept the contract calls functions of this module. */
bool spine_inspect_reaches(const struct bpf_prog *prog);

/* Whether a verified program calls the helper with this kernel symbol. */
bool spine_inspect_calls(const struct bpf_prog *prog, const char *helper);

/* Whether a verified XDP program reads ingress_ifindex, or makes a tail call to a program that might. */
bool spine_inspect_reads_index(const struct bpf_prog *prog);

/* Sets the message of @extack, which may be NULL, to the word and the text of @refusal. */
void spine_inspect_explain(u32 refusal, struct netlink_ext_ack *extack);

#endif
