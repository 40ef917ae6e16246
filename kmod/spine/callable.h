/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What an extension may call, by the kernel's own symbols: helpers have no numbers any more in a translated text, only addresses, and map operations are
 * those of the map's type.
 *
 *	SPINE_HELPERS(X)	X(symbol, refusal, weight in instructions, enum spine_work)
 *
 * A symbol that is not here is refused as SPINE_REFUSAL_HELPER. The weights are for small keys and values; core/weight.h has what larger ones add.
 */
#ifndef OSNC_SPINE_CALLABLE_H
#define OSNC_SPINE_CALLABLE_H

/* clang-format off */
#define SPINE_HELPERS(X) \
	/* maps */ \
	X(__htab_map_lookup_elem,            NONE, 100,  HASH_FIND) \
	X(htab_map_update_elem,              NONE, 300,  HASH_UPDATE) \
	X(htab_map_delete_elem,              NONE, 300,  HASH_FIND) \
	X(htab_percpu_map_lookup_elem,       NONE, 100,  HASH_FIND) \
	X(htab_percpu_map_update_elem,       NONE, 300,  HASH_UPDATE) \
	X(htab_lru_map_update_elem,          NONE, 500,  HASH_UPDATE) \
	X(htab_lru_map_delete_elem,          NONE, 300,  HASH_FIND) \
	X(htab_lru_map_lookup_elem,          NONE, 100,  HASH_FIND) \
	X(htab_lru_percpu_map_lookup_elem,   NONE, 100,  HASH_FIND) \
	X(htab_lru_percpu_map_update_elem,   NONE, 500,  HASH_UPDATE) \
	X(array_map_lookup_elem,             NONE, 20,   FIXED) \
	X(array_map_update_elem,             NONE, 100,  ARRAY_UPDATE) \
	X(array_map_delete_elem,             NONE, 10,   FIXED) \
	X(percpu_array_map_lookup_elem,      NONE, 20,   FIXED) \
	X(trie_lookup_elem,                  NONE, 600,  TRIE_FIND) \
	X(trie_update_elem,                  NONE, 1000, TRIE_UPDATE) \
	X(trie_delete_elem,                  NONE, 1000, TRIE_FIND) \
	X(bpf_map_lookup_elem,               NONE, 600,  ANY_FIND) \
	X(bpf_map_update_elem,               NONE, 1000, ANY_UPDATE) \
	X(bpf_map_delete_elem,               NONE, 1000, ANY_FIND) \
	/* ring buffers */ \
	X(bpf_ringbuf_output,                NONE, 500,  OUTPUT) \
	X(bpf_ringbuf_reserve,               NONE, 300,  RESERVE) \
	X(bpf_ringbuf_submit,                NONE, 200,  FIXED) \
	X(bpf_ringbuf_discard,               NONE, 200,  FIXED) \
	/* the packet */ \
	X(bpf_csum_diff,                     NONE, 300,  FIXED) \
	X(bpf_xdp_load_bytes,                NONE, 500,  FIXED) \
	X(bpf_xdp_store_bytes,               NONE, 500,  FIXED) \
	X(bpf_xdp_get_buff_len,              NONE, 10,   FIXED) \
	X(bpf_xdp_adjust_head,               NONE, 100,  FIXED) \
	X(bpf_xdp_adjust_tail,               NONE, 500,  FIXED) \
	/* locks: the holder is a run of bounded cost, or the kernel copying a value */ \
	X(bpf_spin_lock,                     NONE, 200,  FIXED) \
	X(bpf_spin_unlock,                   NONE, 20,   FIXED) \
	/* debug output, which the verifier allows only with CAP_PERFMON */ \
	X(bpf_trace_printk,                  NONE, 5000, FIXED) \
	X(bpf_trace_vprintk,                 NONE, 5000, FIXED) \
	/* time and chance */ \
	X(bpf_ktime_get_ns,                  NONE, 100,  FIXED) \
	X(bpf_ktime_get_coarse_ns,           NONE, 50,   FIXED) \
	X(bpf_jiffies64,                     NONE, 10,   FIXED) \
	X(bpf_get_smp_processor_id,          NONE, 5,    FIXED) \
	X(bpf_user_rnd_u32,                  NONE, 30,   FIXED) \
	/* refused by a name of its own */ \
	X(bpf_xdp_redirect,                  REDIRECT, 0, FIXED) \
	X(bpf_xdp_redirect_map,              REDIRECT, 0, FIXED) \
	X(bpf_redirect,                      REDIRECT, 0, FIXED) \
	X(dev_map_redirect,                  REDIRECT, 0, FIXED) \
	X(dev_hash_map_redirect,             REDIRECT, 0, FIXED) \
	X(cpu_map_redirect,                  REDIRECT, 0, FIXED) \
	X(xsk_map_redirect,                  REDIRECT, 0, FIXED) \
	X(arch_bpf_timed_may_goto,           LOOP, 0, FIXED) \
	X(bpf_loop,                          CALLBACK, 0, FIXED) \
	X(bpf_for_each_map_elem,             CALLBACK, 0, FIXED) \
	X(bpf_for_each_array_elem,           CALLBACK, 0, FIXED) \
	X(bpf_for_each_hash_elem,            CALLBACK, 0, FIXED) \
	X(bpf_user_ringbuf_drain,            CALLBACK, 0, FIXED) \
	X(bpf_timer_init,                    CALLBACK, 0, FIXED) \
	X(bpf_timer_start,                   CALLBACK, 0, FIXED) \
	X(bpf_timer_set_callback,            CALLBACK, 0, FIXED) \
	X(bpf_tail_call,                     TAIL_CALL, 0, FIXED)

/* Kernel functions of ours, see operation.h: X(name, weight). No other is allowed. */
#define SPINE_KFUNCS(X) \
	X(spine_forward, 50) \
	X(spine_call,    150) \
	X(spine_send,    1500) \
	X(spine_deliver, 500) \
	X(spine_is_bound, 20) \
	X(spine_region_write,  120) \
	X(spine_region_read,   120) \
	X(spine_region_load,   80) \
	X(spine_region_store,  80) \
	X(spine_region_notify, 500)
/* clang-format on */

#endif
